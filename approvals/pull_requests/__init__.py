"""Changes to a repository. Interlock opens a pull request, and never merges it."""
