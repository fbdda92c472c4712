"""The actions that open or close a pull request."""
