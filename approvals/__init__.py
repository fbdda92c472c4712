"""All code that can change external systems.

`client` requests and reads changes, `gate` decides and makes them, and `record` is what people see of them.
`clusters`, `pull_requests` and `tasks` hold the actions by what they change, and `sequences` joins several
under one approval. Every action implements `contract`, and has no side effects. `bootstrap` wires the parts.
"""
