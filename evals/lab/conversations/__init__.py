"""A stage for conversations in Slack: an actor speaks for three people, and a player answers for the model."""
