receivers:
  shop-lead: {min_age: 30m}
  payments-lead: {min_age: 15m}
  # This is far too short for a real team. It lets the demo show an escalation right after its start.
  db-lead: {min_age: 3s}
  search-lead: {min_age: 1h}
  infra-lead: {min_age: 30m}
