"""The HTTP API and the browser pages. `surfaces/service` mounts them."""
