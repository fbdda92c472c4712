"""The actions on a cluster. Each defines its arguments, its reads, its write, its effect and its undo."""
