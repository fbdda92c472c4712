"""The history of a cluster: earlier versions of objects, expired events, and the logs of ended containers.

`recorder` writes it from the watches of a running service. `reader` serves it under the rules of a live read.
"""
