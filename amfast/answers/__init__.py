"""What a node answers for its whole cluster, and how it asks the other members."""
