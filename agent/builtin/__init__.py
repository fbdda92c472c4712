"""The built-in model: parse, read, decide, render. It answers without a language model, or says that it cannot tell."""
