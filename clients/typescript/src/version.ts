/** The library needs brokers of this version or newer. `make format` renews the number. */
export const VERSION = "0.8.0";
