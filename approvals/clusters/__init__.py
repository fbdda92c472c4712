"""Changes to Kubernetes objects, and to the silences of a cluster: the actions and what they share."""
