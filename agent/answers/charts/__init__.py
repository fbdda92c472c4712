"""Builds the charts of an answer from its evidence. `agent/answers/charts/model.py` defines their form."""
