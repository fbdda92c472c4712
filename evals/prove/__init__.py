"""Long proofs, each a module of its own."""
