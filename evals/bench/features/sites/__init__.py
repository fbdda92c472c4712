"""Each site generates an input of a given size from a seed, and notes what a right answer holds."""
