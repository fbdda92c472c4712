"""The questions of the API, the pages and MCP over HTTP, on their way through the service's queue."""
