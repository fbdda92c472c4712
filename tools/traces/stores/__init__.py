"""One module for each `kind` of trace store."""
