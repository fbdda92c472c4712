"""The lab: real applications on a real cluster, broken in known ways. README.md beside this file says how to run it."""
