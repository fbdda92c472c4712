"""Times each feature through each interface, on a usual input and on ten times that.

`cases.py` is the table. A row names a site from `sites/`, which generates the input, and steps from `steps.py`.
"""
