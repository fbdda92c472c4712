"""What the chat, the terminal and the pages call to request, cancel and read changes. It decides nothing."""
