"""The checks of Kubernetes objects. Each yields only what the change introduces."""
