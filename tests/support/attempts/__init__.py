"""Records every attempt of whole nodes to notify, so that two versions of the code can be compared."""
