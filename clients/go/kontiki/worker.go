package kontiki

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"strings"
	"time"
)

const (
	graceDefault      = 25 * time.Second
	workerNameMax     = 40
	workerSlotsMax    = 1 << 20
	subscriptionsWait = 15 * time.Minute // for a worker that knows the name of an event
)

var (
	workerName   = regexp.MustCompile(`^[\w.:@-]{1,40}$`)
	notInName    = regexp.MustCompile(`[^\w:-]`)
	weightSuffix = regexp.MustCompile(`:[1-9]\d*$`)
)

// WorkerConfig describes a worker. It needs Concurrency, and Queues or Subscription.
// A field in which zero has a meaning is a pointer, as in Grace: new(time.Minute).
type WorkerConfig struct {
	// Queues are served in strict order, as {"urgent", "mail"}, or all have weights, as {"urgent:3", "mail:1"}.
	Queues []string
	// Subscription is served in place of queues.
	Subscription *Subscription
	// Concurrency is the number of handlers that run at once.
	Concurrency int
	// Prefetch lets the worker lock so many jobs beyond its slots. A stop gives them back, and a crash costs them a
	// try. By default it holds about 20 ms of quick jobs, and no slow ones. new(0) turns that off.
	Prefetch *int
	// Grace is the time that running jobs get after the end of the context of [Worker.Run]. The default is 25 s.
	Grace *time.Duration
	// Burst stops the worker once it has no job, and none has come for 2 s, or for 4 s while followers wait.
	Burst bool
	// UnknownNameWait is the time for which the jobs of a name without a handler wait for another worker. They then
	// fail. The default is no limit in a queue, and 15 minutes in a subscription.
	UnknownNameWait *time.Duration
	// Name is shown by the console and the commands. The default is HOST:PID.
	Name string

	// OnError gets the errors of handlers and of the worker, in place of the log. The job is nil for the failure of
	// a request. The three functions may run concurrently. Their panics are logged.
	OnError func(err error, job *Delivery)
	// OnCompleted runs once a broker has confirmed that a job is accepted.
	OnCompleted func(job *Delivery)
	// OnFailed runs when a try has failed, also by [Retry], [Reject] or a timeout.
	OnFailed func(job *Delivery, err error, isDead bool)
	// Logger replaces that of the client.
	Logger *slog.Logger
}

// Worker runs the jobs of some queues, or the events of a subscription. Give it its handlers, and then call [Worker.Run].
type Worker struct {
	client *Client
	config WorkerConfig
	queues []string // with their weights, and without the prefix
	group  string   // of a subscription
	grace  time.Duration

	handlers     map[string]*handler
	missing      *handler
	unknownNames unknownNames
	reporter     reporter

	// The process's mutex guards these, and the handlers until the run.
	mistake     *Error
	concurrency int
	dispatcher  *dispatcher // nil before the run
}

// NewWorker makes a worker. [Worker.Run] reports a mistake in the configuration, before any request.
func NewWorker(client *Client, config WorkerConfig) *Worker {
	w := &Worker{
		client: client, config: config, handlers: map[string]*handler{}, concurrency: config.Concurrency,
		grace: *cmp.Or(config.Grace, new(graceDefault)),
	}
	w.missing = &handler{limits: limits{timeout: Forever}, work: w.refuseUnknown}
	w.unknownNames.patience = Forever
	if config.Subscription != nil {
		w.unknownNames.patience = subscriptionsWait
	}
	if config.UnknownNameWait != nil {
		w.unknownNames.patience = *config.UnknownNameWait
	}
	if w.mistake = w.configure(); w.mistake == nil {
		w.reporter = reporter{config: &w.config, logger: cmp.Or(config.Logger, client.logger).With("worker", w.config.Name)}
	}
	return w
}

func (w *Worker) configure() *Error {
	config := &w.config
	if config.Name == "" {
		config.Name = defaultWorkerName()
	}
	if config.Prefetch != nil {
		config.Prefetch = new(*config.Prefetch)
	}
	switch {
	case w.client == nil:
		return newError("A worker needs a client.")
	case !workerName.MatchString(config.Name):
		return newError("The name of a worker has 1 to 40 letters, digits and characters of ._-:@, unlike %.100q.", config.Name)
	case config.Prefetch != nil && (*config.Prefetch < 0 || *config.Prefetch > workerSlotsMax):
		return newError("Prefetch must be from 0 to %d, not %d.", workerSlotsMax, *config.Prefetch)
	case w.grace < 0, w.unknownNames.patience < 0:
		return newError("Grace and UnknownNameWait must be at least 0.")
	}
	if err := checkConcurrency(config.Concurrency); err != nil {
		return err
	}
	if subscription := config.Subscription; subscription != nil {
		if len(config.Queues) > 0 {
			return newError("A subscription needs a worker of its own. A process can run several workers.")
		}
		if subscription.topic.client.prefix != w.client.prefix {
			return newError("The subscription is of a client with another prefix than the worker's.")
		}
		w.queues, w.group = []string{subscription.topic.name}, subscription.group()
		return subscription.check()
	}
	w.queues = append(w.queues, config.Queues...)
	return checkQueues(w.queues)
}

func checkConcurrency(count int) *Error {
	if count < 1 || count > workerSlotsMax {
		return newError("The concurrency of a worker must be from 1 to %d, not %d. Set Concurrency.", workerSlotsMax, count)
	}
	return nil
}

func checkQueues(queues []string) *Error {
	seen, weights := map[string]bool{}, 0
	for _, queue := range queues {
		name := weightSuffix.ReplaceAllString(queue, "")
		if err := checkName("queue", name); err != nil {
			return err
		}
		if seen[name] = true; name != queue {
			weights++
		}
	}
	if len(queues) == 0 || len(seen) < len(queues) {
		return newError("Name at least one queue, and each queue once.")
	}
	if weights != 0 && weights != len(queues) {
		return newError(`Give a weight to all queues or to none, as in {"urgent:3", "mail:1"}.`)
	}
	return nil
}

// defaultWorkerName keeps the end, because the names of pods differ there.
func defaultWorkerName() string {
	host, err := os.Hostname()
	if err != nil {
		host = "unknown"
	}
	host, _, _ = strings.Cut(host, ".")
	name := notInName.ReplaceAllString(fmt.Sprintf("%s:%d", host, os.Getpid()), "-")
	return name[max(len(name)-workerNameMax, 0):]
}

// SetConcurrency changes the number of handlers that run at once, also during the run. A lower one aborts no job.
func (w *Worker) SetConcurrency(count int) error {
	if err := checkConcurrency(count); err != nil {
		return err
	}
	process.Lock()
	defer process.Unlock()
	if w.concurrency = count; w.dispatcher != nil {
		w.dispatcher.fillSlots()
		w.dispatcher.wake()
	}
	return nil
}

// Run works until the context ends, and outlasts outages. A worker runs only once. It handles no signals, so use
// [os/signal.NotifyContext].
//
// The end of the context starts the grace, and ends no handler's context. Handlers get only its values.
// Run gives nil once the running jobs are settled, within the grace plus 5 s. A job that outlasts the grace is given
// back, and loses no try.
//
// Run fails if a queue does not exist, or if the login or a permission is refused. Running jobs end first.
// It gives [ErrWorkerStuck] if all handlers ignore the ends of their contexts.
func (w *Worker) Run(ctx context.Context) error {
	process.Lock()
	err := w.mistake
	switch {
	case err != nil:
	case w.dispatcher != nil:
		err = newError("A worker runs only once. Make a new one.")
	case len(w.handlers) == 0:
		err = newError("The worker has no handler. Call Handle before Run.")
	default:
		w.reporter.ctx = context.WithoutCancel(ctx)
		w.dispatcher = newDispatcher(ctx, w)
	}
	process.Unlock()
	if err != nil {
		return err
	}
	return w.dispatcher.run().orNil()
}
