"""One module an intent. `answer` reads typed facts; pure functions turn them into a `Reply`."""
