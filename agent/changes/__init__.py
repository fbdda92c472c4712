"""What the chat does around a change: offers it, advises its approvers, and measures its symptom."""
