"""How the agent reaches its data sources and clusters, and who may see what it has read."""
