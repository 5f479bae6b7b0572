"""The library's version. It needs brokers of this version or newer. `make format` renews the number."""
__version__ = "0.8.0"
