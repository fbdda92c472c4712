"""Turns a change request into a signed decision. It builds the proposal and collects the votes."""
