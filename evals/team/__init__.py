"""Questions that an ML platform team would ask. A language model wrote them and their true answers."""
