package kontiki

import (
	"maps"
	"math"
	"slices"
	"time"
	"unicode/utf8"
)

const (
	// Unlimited lifts a limit of a queue, such as its [Tries] or its [Rate].
	Unlimited = math.MaxInt
	// Forever lets a queue [Keep] its jobs without a limit, and lifts a [Timeout].
	Forever time.Duration = math.MaxInt64
)

// An AddOption changes a job of [Task.Add] or [Task.Job].
type AddOption interface {
	anyOption
	forAdds()
}

// A PublishOption changes an event of [Event.Publish]. It changes a job too.
type PublishOption interface {
	AddOption
	forEvents()
}

// A ScheduleOption changes a schedule of [Task.Schedule].
type ScheduleOption interface {
	anyOption
	forSchedules()
}

// A HandleOption changes a handler of [Worker.Handle].
type HandleOption interface {
	anyOption
	forHandlers()
}

// A WaitOption changes [Delivery.WaitFor], [Delivery.Call] or [Delivery.CallMany].
type WaitOption interface {
	anyOption
	forWaits()
}

// A KeyOption changes a job, an event or a schedule.
type KeyOption interface {
	PublishOption
	ScheduleOption
}

// A TimeoutOption changes a job or a handler. That of the job counts first.
type TimeoutOption interface {
	AddOption
	HandleOption
}

// A RetryOption changes a job, a handler, a queue or a subscription. That of the job counts first, and then that of the
// handler.
type RetryOption interface {
	TimeoutOption
	DeliveryOption
}

type anyOption interface{ apply(*settings) }

// option fits every call. The result type of the function that makes it decides where it compiles.
type option func(*settings)

func (o option) apply(s *settings) { o(s) }
func (option) forAdds()            {}
func (option) forEvents()          {}
func (option) forSchedules()       {}
func (option) forHandlers()        {}
func (option) forWaits()           {}
func (option) forQueues()          {}
func (option) forSubscriptions()   {}
func (option) forTopics()          {}

// limits are the tries, the timeout and the back-off of a job or of a handler. A zero or nil means "not set".
type limits struct {
	tries   int
	timeout time.Duration
	backoff *time.Duration
}

// settings collects the options of one call.
type settings struct {
	limits
	backoffFunc func(*Delivery, error) (time.Duration, bool)
	within      *time.Duration

	key, id, uniqueID, token string
	delay, ttl               string
	priority                 Priority
	headers                  map[string]string
	losesPlace               bool
	batch, after             string
	when                     When
	mayBeEmpty               bool

	rules []rule // the fields of a queue, a subscription, a topic or a schedule
	err   *Error // the first mistake
}

type rule struct {
	name  string
	value any
}

func settingsOf[Option anyOption](options []Option) *settings {
	s := new(settings)
	for _, one := range options {
		if any(one) == nil {
			s.refuse("An option is nil.")
			continue
		}
		one.apply(s)
	}
	return s
}

func (s *settings) refuse(format string, values ...any) {
	if s.err == nil {
		s.err = newError(format, values...)
	}
}

func (s *settings) checkedText(name, text string) string {
	if err := checkText(name, text); err != nil {
		s.refuse("%s", err.Message)
	}
	return text
}

func checkText(subject, text string) *Error {
	switch {
	case text == "":
		return newError("%s must not be empty.", subject)
	case !utf8.ValidString(text):
		return newError("%s must be UTF-8, unlike %.100q.", subject, text)
	}
	return nil
}

// Key names the customer or account of a job, for the queue's order, limits and fairness. It also chooses the partition.
// The default for the jobs of a schedule is its id, with the client's prefix.
func Key(key string) KeyOption {
	return option(func(s *settings) { s.key = s.checkedText("Key", key) })
}

// ID replaces the random id, which names the job as a [JobID]. It does not make the job unique.
func ID(id string) PublishOption {
	return option(func(s *settings) { s.id = s.checkedText("ID", id) })
}

// Token replaces the random token. Calls with the same token within two minutes store one job or event.
func Token(token string) PublishOption {
	return option(func(s *settings) { s.token = s.checkedText("Token", token) })
}

// Headers are for the handler and for hooks. Several such options add up.
func Headers(headers map[string]string) PublishOption {
	return option(func(s *settings) {
		if s.headers == nil {
			s.headers = make(map[string]string, len(headers))
		}
		maps.Copy(s.headers, headers)
	})
}

// UniqueID lets the queue drop the job while this id is taken, by default until its job has finished.
func UniqueID(id string) AddOption {
	return option(func(s *settings) { s.uniqueID = s.checkedText("UniqueID", id) })
}

// Delay keeps the job from the workers for this time. For a point in time, use [time.Until]. A negative one means now.
func Delay(delay time.Duration) AddOption {
	return option(func(s *settings) { s.delay = apiDuration(delay) })
}

// KeepsPlace with false lets later jobs of the key pass this delayed job in an ordered queue.
// Such a queue otherwise refuses a key with a delay above 15 minutes.
func KeepsPlace(keeps bool) AddOption {
	return option(func(s *settings) { s.losesPlace = !keeps })
}

// TTL makes the job a dead letter if no try has started within this time after the job was due.
func TTL(ttl time.Duration) AddOption {
	return option(func(s *settings) {
		if ttl <= 0 {
			s.refuse("TTL must be above 0, not %v.", ttl)
		}
		s.checkUnit("TTL", ttl)
		s.ttl = apiDuration(ttl)
	})
}

// Tries is the number of the attempt whose failure makes a dead letter. That of a job or a handler may exceed the
// queue's, up to 1,000, unless the queue has only one.
func Tries(tries int) RetryOption {
	return option(func(s *settings) {
		if tries < 1 {
			s.refuse("Tries must be at least 1, not %d.", tries)
		}
		s.tries = tries
		s.setCount("tries", tries)
	})
}

// Backoff is the wait after a failed try. In a queue it is the first wait. The later ones at least double, and with few
// tries they grow faster, so that the last one is [BackoffMax]. So a queue with three tries waits 1 s, and then 5 minutes.
func Backoff(wait time.Duration) RetryOption {
	return option(func(s *settings) {
		s.backoff = &wait
		s.setDuration("Backoff", "backoff_ms", wait)
	})
}

// BackoffFunc chooses the wait after a handler's error. If it gives false or panics, the queue's back-off counts.
// Timeouts and crashes do not call it.
func BackoffFunc(choose func(job *Delivery, err error) (wait time.Duration, ok bool)) HandleOption {
	return option(func(s *settings) { s.backoffFunc = choose })
}

// Timeout ends the context of each delivery after this time, and fails the try. The default is an hour.
func Timeout(timeout time.Duration) TimeoutOption {
	return option(func(s *settings) {
		if timeout <= 0 {
			s.refuse("Timeout must be above 0, not %v.", timeout)
		}
		s.checkUnit("Timeout", timeout)
		s.timeout = timeout
	})
}

// Within limits the wait for a signal or for children, to 366 days at most. The first delivery that waits fixes the end.
func Within(limit time.Duration) WaitOption {
	return option(func(s *settings) { s.within = &limit })
}

// Priority is the level of a job. Jobs of a higher level go first. It is an [AddOption] and a [ScheduleOption].
type Priority string

// The levels of jobs. The default is PriorityNormal.
const (
	PriorityHighest Priority = "highest"
	PriorityHigh    Priority = "high"
	PriorityNormal  Priority = "normal"
	PriorityLow     Priority = "low"
	PriorityLowest  Priority = "lowest"
)

func (p Priority) apply(s *settings) {
	if !slices.Contains([]Priority{PriorityHighest, PriorityHigh, PriorityNormal, PriorityLow, PriorityLowest}, p) {
		s.refuse("The priority must be highest, high, normal, low or lowest, not %.100q.", string(p))
	}
	s.priority = p
}
func (Priority) forAdds()      {}
func (Priority) forSchedules() {}
