package kontiki

import (
	"context"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	requestJobsMax = 1000    // the broker's bound
	addBytesMax    = 300_000 // of a request with several jobs, which then passes a proxy's usual bound of 1 MiB
	laneSendersMax = 2
	// A broker knows a token for two minutes, so a later repeat could store a second job.
	addPatienceMax = 100 * time.Second
)

type addRoute struct{ kind, before, behind, mayBeStored, notStored string }

var (
	jobRoute = addRoute{"queue", "/queues/", "/add",
		"The jobs may be stored all the same, now or later. Only a unique id makes a new add safe.",
		"The jobs are not stored."}
	eventRoute = addRoute{"topic", "/topics/", "/publish",
		"The event may be stored all the same, now or later.", "The event is not stored."}
)

// adder sends the adds of a client. Calls that wait for a request share the next one.
type adder struct {
	transport *transport
	route     addRoute
	patience  time.Duration

	mutex sync.Mutex
	lanes map[string]*lane // only those with a sender
}

// lane has the adds to one queue. Each waiting call has a blocked goroutine, which bounds their number.
type lane struct {
	topic    string
	waiting  []*addCall
	senders  int
	refusals lastRefusal
}

// addCall has the jobs of one caller. They fit into one request.
type addCall struct {
	jobs  []packedJob
	began time.Time
	done  chan struct{}

	// The adder's mutex guards this. It is set when a sender takes the call.
	shipment *shipment

	// These belong to the sender until done is closed.
	mayBeStored bool
	added       []Added
	err         *Error
}

// shipment has the calls that a sender has taken together. It makes no further attempt once all callers have left.
type shipment struct {
	callers int
	giveUp  context.CancelFunc
}

func newAdder(t *transport, route addRoute) *adder {
	return &adder{transport: t, route: route, patience: min(t.timeout, addPatienceMax), lanes: map[string]*lane{}}
}

// addMany sends one request after the other.
func (a *adder) addMany(ctx context.Context, topic string, jobs []packedJob) ([]Added, *Error) {
	if len(jobs) == 1 {
		return a.add(ctx, topic, jobs)
	}
	var parts [][]packedJob
	for rest := jobs; len(rest) > 0; {
		count := countFitting(rest, func(job packedJob) (int, int) { return 1, len(job.json) })
		parts, rest = append(parts, rest[:count]), rest[count:]
	}
	if slices.ContainsFunc(jobs, func(job packedJob) bool { return job.inBatch }) {
		if err := a.checkAhead(ctx, topic, parts); err != nil {
			return nil, err
		}
	}
	var all []Added
	for _, part := range parts {
		added, err := a.add(ctx, topic, part)
		if err != nil && len(all) > 0 {
			reason := strings.Replace(err.Message, a.route.notStored, "The other jobs are not stored.", 1)
			err = err.reworded("The first %d jobs are stored, and the next request has failed. %s", len(all), reason)
			err.MayHaveEffect = true
		}
		if err != nil {
			return all, err
		}
		all = append(all, added...)
	}
	return all, nil
}

// checkAhead lets the broker judge the later requests first. Otherwise the members of a refused follower would run.
func (a *adder) checkAhead(ctx context.Context, topic string, parts [][]packedJob) *Error {
	first := len(parts[0])
	for _, part := range parts[1:] {
		r := a.requestOf(topic, `{"dry_run":true,"jobs":[`, []*addCall{{jobs: part}})
		if err := a.transport.call(ctx, r, nil); err != nil {
			err.MayHaveEffect = false
			return err.reworded("No job is stored, because the check of the jobs from %d on has failed. %s", first, err)
		}
		first += len(part)
	}
	return nil
}

func (a *adder) add(ctx context.Context, topic string, jobs []packedJob) ([]Added, *Error) {
	if ctx.Err() != nil {
		return nil, a.abandoned(ctx, false)
	}
	call := &addCall{jobs: jobs, done: make(chan struct{})}
	a.mutex.Lock()
	l := a.lanes[topic]
	if l == nil {
		l = &lane{topic: topic}
		a.lanes[topic] = l
	}
	call.began = time.Now()
	l.waiting = append(l.waiting, call)
	// An earlier waiting call has a sender on its way, or finds all of them busy.
	if len(l.waiting) == 1 {
		a.addSender(l)
	}
	a.mutex.Unlock()

	select {
	case <-call.done:
		return call.added, call.err
	case <-ctx.Done():
	}
	a.mutex.Lock()
	defer a.mutex.Unlock()
	select {
	case <-call.done:
		return call.added, call.err
	default:
	}
	if call.shipment == nil {
		place := slices.Index(l.waiting, call)
		l.waiting = slices.Delete(l.waiting, place, place+1)
	} else if call.shipment.callers--; call.shipment.callers == 0 {
		call.shipment.giveUp()
	}
	return nil, l.refusals.explain(a.abandoned(ctx, call.shipment != nil), call.began)
}

func (a *adder) abandoned(ctx context.Context, mayBeStored bool) *Error {
	return a.withFate(contextError(ctx, "The context has ended before a broker has answered"), mayBeStored)
}

func (a *adder) withFate(err *Error, mayBeStored bool) *Error {
	sentence := a.route.notStored
	if mayBeStored {
		sentence = a.route.mayBeStored
	}
	err = err.withSentence(sentence)
	err.MayHaveEffect = mayBeStored
	return err
}

func (a *adder) addSender(l *lane) {
	if l.senders < laneSendersMax {
		l.senders++
		go a.sendAll(l)
	}
}

func (a *adder) sendAll(l *lane) {
	for {
		ctx, giveUp := context.WithCancel(context.Background())
		calls := a.nextCalls(l, giveUp)
		a.send(ctx, l, calls)
		giveUp()
		if len(calls) == 0 {
			return
		}
		if len(calls) > 1 {
			runtime.Gosched() // the callers that add again at once then share the next request
		}
	}
}

// nextCalls ends the sender if it gives none.
func (a *adder) nextCalls(l *lane, giveUp context.CancelFunc) []*addCall {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if len(l.waiting) == 0 {
		if l.senders--; l.senders == 0 {
			delete(a.lanes, l.topic)
		}
		return nil
	}
	count := countFitting(l.waiting, (*addCall).size)
	calls, shared := slices.Clone(l.waiting[:count]), &shipment{count, giveUp}
	for _, call := range calls {
		call.shipment = shared
	}
	if l.waiting = slices.Delete(l.waiting, 0, count); len(l.waiting) > 0 {
		a.addSender(l)
	}
	return calls
}

// send ends each call. The oldest is first.
func (a *adder) send(ctx context.Context, l *lane, calls []*addCall) {
	for len(calls) > 0 {
		err := a.request(ctx, l, calls)
		if err == nil {
			return
		}
		for _, call := range calls {
			call.mayBeStored = call.mayBeStored || err.MayHaveEffect
		}
		if err.isAboutBody() && len(calls) > 1 {
			// One bad job must not fail the adds of other callers.
			a.send(ctx, l, calls[:len(calls)/2])
			calls = calls[len(calls)/2:]
			continue
		}
		mayPass := err.isUnavailable() && ctx.Err() == nil
		for len(calls) > 0 && !(mayPass && time.Since(calls[0].began) < a.patience) {
			call := calls[0]
			if call.err = err; err.isUnavailable() || call.mayBeStored {
				call.err = a.withFate(err, call.mayBeStored)
			}
			close(call.done)
			calls = calls[1:]
		}
	}
}

// request ends the calls if it succeeds.
func (a *adder) request(ctx context.Context, l *lane, calls []*addCall) *Error {
	began := calls[0].began
	if time.Since(began) >= a.patience {
		return l.refusals.explain(errorOfKind(ErrUnavailable, "Earlier adds have held this one up for %v.", a.patience), began)
	}
	r := a.requestOf(l.topic, `{"jobs":[`, calls)
	r.timeout, r.began, r.refusals, r.outlastsContext = a.patience, began, &l.refusals, true
	var answer struct {
		Jobs []Added `json:"jobs"`
	}
	if err := a.transport.call(ctx, r, &answer); err != nil {
		return err
	}
	count := 0
	for _, call := range calls {
		count += len(call.jobs)
	}
	if len(answer.Jobs) != count {
		err := newError("The answer to an add of %d job(s) has %d. %s", count, len(answer.Jobs), foreignAnswerTip)
		err.MayHaveEffect = true
		return err
	}
	for _, call := range calls {
		count = len(call.jobs)
		call.added, answer.Jobs = answer.Jobs[:count:count], answer.Jobs[count:]
		for index, job := range call.jobs {
			call.added[index].ID = job.id
		}
		close(call.done)
	}
	return nil
}

func (a *adder) requestOf(topic, start string, calls []*addCall) request {
	total := len(start) + 1
	for _, call := range calls {
		jobs, bytes := call.size()
		total += jobs + bytes
	}
	body := append(make([]byte, 0, total), start...)
	for _, call := range calls {
		for _, job := range call.jobs {
			body = append(append(body, job.json...), ',')
		}
	}
	body = append(body[:len(body)-1], "]}"...)
	return request{method: http.MethodPost, path: a.route.before + topic + a.route.behind, body: body, isIdempotent: true}
}

func (c *addCall) size() (jobs, bytes int) {
	for _, job := range c.jobs {
		bytes += len(job.json)
	}
	return len(c.jobs), bytes
}

// countFitting gives the number of first items that fit into one request. It is at least 1.
func countFitting[Item any](items []Item, sizeOf func(Item) (jobs, bytes int)) int {
	allJobs, allBytes := 0, 0
	for count, item := range items {
		jobs, bytes := sizeOf(item)
		allJobs, allBytes = allJobs+jobs, allBytes+bytes
		if count > 0 && (allJobs > requestJobsMax || allBytes > addBytesMax) {
			return count
		}
	}
	return len(items)
}
