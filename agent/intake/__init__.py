"""What comes in: a question or an alert, its attachments, and the cluster that it is about."""
