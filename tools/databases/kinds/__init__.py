"""One module for each `kind` of database, with `read_snapshot` and `check_login`."""
