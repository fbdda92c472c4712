"""One module for each `kind` of broker, with `read_snapshot` and `check_login`."""
