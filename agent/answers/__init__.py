"""What an answer is: its JSON form, its parts, citations and charts, and how it is stored."""
