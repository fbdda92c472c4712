"""The address, credentials and HTTP clients of one server. The readers of clusters and services share them."""
