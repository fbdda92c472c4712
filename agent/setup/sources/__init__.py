"""The built-in data sources, one per module.

Their base class is in `agent/access/source_contract/source.py`.
"""
