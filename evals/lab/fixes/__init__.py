"""A team that requests and approves changes in Slack's stand-in, and the proof `lab-drafts`."""
