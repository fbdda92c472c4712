"""Questions that need computing, and the generated company that they ask about."""
