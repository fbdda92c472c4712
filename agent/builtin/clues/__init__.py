"""A second look at a question: everything that the cluster says is weighed against it, by learned weights."""
