"""The planner's server, which runs Terraform for a chat in another process."""
