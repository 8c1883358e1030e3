"""Produces the figures of the manual, on clusters of `lab`."""
