"""The settings of a configured service, from which its reader is built, and its route through a cluster."""
