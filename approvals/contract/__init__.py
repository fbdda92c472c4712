"""What every action implements and receives: its arguments, preview, writes, context and errors."""
