"""End-to-end tests: real processes on loopback, judged only from outside (HTTP, webhooks, files).

Environment: AMFAST_E2E_REFERENCE=1 runs every scenario on Go nodes alone too, AMFAST_ALERTMANAGER names another Go
binary than the installed one, and AMFAST_SEED repeats a run of the hostile bytes.
"""
