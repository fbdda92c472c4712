"""What people see of a change: its card, outcome, end and follow-up. Nothing here authorizes a write."""
