"""Lists, summaries, counts and searches over the table of alerts."""
