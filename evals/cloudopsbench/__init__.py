"""Cloud-OpsBench: faults injected into two real applications, converted to recordings. See README.md."""
