"""The proof that public infrastructure code parses, and that its citations hold."""
