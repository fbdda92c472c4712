"""The demo's company: its recorded incident and recovery, its repository, and a cluster API that takes writes."""
