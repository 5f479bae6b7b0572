"""Functions as tasks: `App`, and the parts that it shares with the backend for Django."""
