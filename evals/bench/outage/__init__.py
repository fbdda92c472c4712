"""A team's installation under load and faults. `rig.py` builds it, and `command.py` lists the scenarios."""
