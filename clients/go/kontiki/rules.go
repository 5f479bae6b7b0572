package kontiki

import (
	"fmt"
	"time"
)

// A QueueOption is a setting for [Queue.Ensure].
type QueueOption interface {
	anyOption
	forQueues()
}

// A SubscriptionOption is a setting for [Subscription.Ensure].
type SubscriptionOption interface {
	anyOption
	forSubscriptions()
}

// A TopicOption is a setting for [Topic.Ensure].
type TopicOption interface {
	anyOption
	forTopics()
}

// A DeliveryOption is a setting of a queue or of a subscription.
type DeliveryOption interface {
	QueueOption
	SubscriptionOption
}

// A PartitionsOption is a setting of a queue or of a topic.
type PartitionsOption interface {
	QueueOption
	TopicOption
}

func (s *settings) set(name string, value any) { s.rules = append(s.rules, rule{name, value}) }

func (s *settings) setCount(name string, count int) {
	if count == Unlimited {
		s.set(name, nil)
	} else {
		s.set(name, count)
	}
}

func (s *settings) setDuration(option, name string, duration time.Duration) {
	if duration < 0 {
		s.refuse("%s must be at least 0, not %v.", option, duration)
	}
	s.checkUnit(option, duration)
	s.set(name, millisecondsOf(duration))
}

// checkUnit refuses a bare number such as 30, which Go counts in nanoseconds.
func (s *settings) checkUnit(option string, duration time.Duration) {
	if duration > 0 && duration < time.Millisecond {
		s.refuse("%s is %v, which is less than a millisecond. Give it a unit, as in 30*time.Second.", option, duration)
	}
}

func (s *settings) setRate(option, name string, count int, per time.Duration) {
	switch {
	case count == Unlimited:
		s.set(name, nil)
	case per <= 0 || per%time.Second != 0:
		s.refuse("The period of %s must be whole seconds, not %v.", option, per)
	default:
		s.set(name, fmt.Sprintf("%d/%ds", count, per/time.Second))
	}
}

// fields has the last value of each rule.
func (s *settings) fields() map[string]any {
	fields := make(map[string]any, len(s.rules))
	for _, one := range s.rules {
		fields[one.name] = one.value
	}
	return fields
}

func plainRule(name string, value any) option {
	return func(s *settings) { s.set(name, value) }
}

// nullableRule sends null in place of an empty text.
func nullableRule(name, text string) option {
	if text == "" {
		return plainRule(name, nil)
	}
	return plainRule(name, text)
}

// BackoffMax is the longest wait between two tries.
func BackoffMax(wait time.Duration) DeliveryOption {
	return option(func(s *settings) { s.setDuration("BackoffMax", "backoff_max_ms", wait) })
}

// Lock is the time after which the jobs of a dead worker come again. A living worker renews its locks.
func Lock(lock time.Duration) DeliveryOption {
	return option(func(s *settings) { s.setDuration("Lock", "lock_ms", lock) })
}

// Ordered lets the jobs of each key run one after the other.
func Ordered(isOn bool) DeliveryOption { return plainRule("ordered", isOn) }

// Partitions is the least number of partitions. A queue gets the missing ones. A topic with fewer is an error.
func Partitions(count int) PartitionsOption { return plainRule("partitions", count) }

// Keep is the time for which a queue knows a job after its end. It may be [Forever].
func Keep(keep time.Duration) QueueOption {
	if keep == Forever {
		return plainRule("keep_ms", nil)
	}
	return option(func(s *settings) { s.setDuration("Keep", "keep_ms", keep) })
}

// Results is the time for which a queue keeps a job's result, up to ten years. With 0 it keeps none.
func Results(keep time.Duration) QueueOption {
	return option(func(s *settings) { s.setDuration("Results", "results_ms", keep) })
}

// AutomaticResults restores the default, by which a queue keeps returned values for a day.
func AutomaticResults() QueueOption { return plainRule("results_ms", nil) }

// DeadLetters names the topic or queue for dead letters. With "" the queue keeps none.
func DeadLetters(name string) QueueOption { return nullableRule("dead_letters", name) }

// UniqueFor lets a queue drop a job whose [UniqueID] came within this time.
func UniqueFor(window time.Duration) QueueOption {
	return option(func(s *settings) { s.setDuration("UniqueFor", "unique_ms", window) })
}

// UniqueUntil lets a queue drop a job until the earlier one with its [UniqueID] has "finished" or "started".
// With "" that is off.
func UniqueUntil(moment string) QueueOption { return nullableRule("unique_until", moment) }

// Rate limits the deliveries to all workers. The period has whole seconds. The count may be [Unlimited].
func Rate(count int, per time.Duration) QueueOption {
	return option(func(s *settings) { s.setRate("Rate", "rate", count, per) })
}

// KeyRate is like [Rate] for each [Key].
func KeyRate(count int, per time.Duration) QueueOption {
	return option(func(s *settings) { s.setRate("KeyRate", "key_rate", count, per) })
}

// Concurrency limits the jobs that all workers hold at once. It may be [Unlimited].
func Concurrency(count int) QueueOption {
	return option(func(s *settings) { s.setCount("concurrency", count) })
}

// KeyConcurrency is like [Concurrency] for each [Key].
func KeyConcurrency(count int) QueueOption {
	return option(func(s *settings) { s.setCount("key_concurrency", count) })
}

// Fair lets the keys with ready jobs take turns.
func Fair(isOn bool) QueueOption { return plainRule("fair", isOn) }

// Priorities with false lets a queue refuse jobs with a [Priority]. By default the first such job turns them on.
func Priorities(isOn bool) QueueOption { return plainRule("priorities", isOn) }

// Batches with false lets a queue refuse [InBatch] and [After]. By default the first such job turns them on.
func Batches(isOn bool) QueueOption { return plainRule("batches", isOn) }

// ReplicationFactor is the number of replicas of a new queue. An existing queue keeps its own.
func ReplicationFactor(count int) QueueOption { return plainRule("replication_factor", count) }

// Adopt turns an existing topic of the queue's name into a queue.
func Adopt() QueueOption { return plainRule("adopt", true) }

// Retention is the time for which a topic keeps its events. They stay longer while a subscription has not finished them.
func Retention(keep time.Duration) TopicOption {
	return option(func(s *settings) { s.setDuration("Retention", "retention.ms", keep) })
}

// Start lets a new subscription begin at the "earliest" event, which is the default, or behind the "latest".
func Start(where string) SubscriptionOption { return plainRule("start", where) }
