// Package kontiki adds jobs to Kontiki's queues, publishes events, and runs both.
//
// A [Task] names a kind of job, with the types of its data and its result. A [Client] has the addresses of a cluster
// and a login. A [Worker] runs a handler for each job, renews the locks, and outlasts the loss of a broker.
// A job can run twice, so make that harmless.
//
// # Values
//
// Data, results, progress, signals and the values of steps travel as JSON, by the rules of [encoding/json/v2].
// Names match regardless of case, dashes and underscores. A [time.Duration] is a number of nanoseconds.
// The tag omitempty also omits 0 and false, and a nil slice or map arrives empty. An add refuses a string that is not
// UTF-8. Elsewhere such bytes become U+FFFD.
// A value of type any gets an integer that a float64 would round as an int64, a uint64 or a [math/big.Int] pointer.
//
// # Errors
//
// A call repeats its request until a broker serves it, its context ends, or [Config.Timeout] is over.
// It then fails with an [*Error]. Use [errors.Is] to tell its kinds apart, such as [ErrUnavailable].
package kontiki

// Version is the version of this library. It needs brokers of this version or newer.
const Version = "0.8.0"
