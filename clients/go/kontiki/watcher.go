package kontiki

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"
	"uuid"
)

const (
	watchesMax       = 128 // further waits poll
	watchRequestsMax = 2   // one request of a watch waits, and the other one replaces it
	watchHold        = 5 * time.Second
	watchSilence     = watchHold + 2*time.Second
	pollingAfterBusy = 10 * time.Second
)

// watcher lets the brokers report the ends of a client's jobs. Its requests hold up no other call.
type watcher struct {
	transport *transport

	mutex      sync.Mutex
	watches    []*watch // each has a request under way
	pollsUntil time.Time
}

// watch has the waits that share a request.
type watch struct {
	name, topic string
	partition   int
	// Each offset has at least one listener. A listener gets the ended job, or nil if it must look the job up.
	listeners map[int64][]chan *JobInfo
	requests  int
	// newest numbers the last request.
	newest int
	// isStale is true if no request has all offsets. isDue is true while a goroutine is about to send one.
	isStale, isDue bool
	// ctx ends the requests once nobody listens.
	ctx context.Context
	end context.CancelFunc
}

// await gives the job once a broker reports its end. It gives nil if the job must be looked up.
func (w *watcher) await(ctx context.Context, topic string, place Place, limit <-chan time.Time) *JobInfo {
	listener := make(chan *JobInfo, 1)
	own := w.listen(topic, place, listener)
	if own == nil {
		return nil
	}
	select {
	case job := <-listener:
		return job
	case <-ctx.Done():
	case <-limit:
	}
	w.mutex.Lock()
	defer w.mutex.Unlock()
	others := slices.DeleteFunc(own.listeners[place.Offset], func(one chan *JobInfo) bool { return one == listener })
	if own.listeners[place.Offset] = others; len(others) == 0 {
		delete(own.listeners, place.Offset)
	}
	w.renew(own)
	return nil
}

func (w *watcher) listen(topic string, place Place, listener chan *JobInfo) *watch {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	index := slices.IndexFunc(w.watches, func(one *watch) bool {
		return one.topic == topic && one.partition == place.Partition && len(one.listeners) < requestJobsMax
	})
	// A wrong offset must not fail the request of other waits.
	if place.Offset < 0 || place.Offset >= 1<<53 || time.Now().Before(w.pollsUntil) ||
		index < 0 && len(w.watches) == watchesMax {
		return nil
	}
	if index < 0 {
		index = len(w.watches)
		fresh := &watch{name: uuid.NewV4().String(), topic: topic, partition: place.Partition}
		fresh.listeners = map[int64][]chan *JobInfo{}
		fresh.ctx, fresh.end = context.WithCancel(context.Background())
		w.watches = append(w.watches, fresh)
	}
	own := w.watches[index]
	own.listeners[place.Offset] = append(own.listeners[place.Offset], listener)
	own.isStale = true
	w.renew(own)
	return own
}

// renew ends the watch, or sends a request if it needs one.
func (w *watcher) renew(own *watch) {
	if len(own.listeners) == 0 {
		own.end()
		w.watches = slices.DeleteFunc(w.watches, func(one *watch) bool { return one == own })
	} else if own.isStale && !own.isDue && own.requests < watchRequestsMax {
		own.isDue = true
		own.requests++
		go w.ask(own)
	}
}

// ask makes one attempt. The look-ups after a failure have the repeats, and report an error that lasts.
func (w *watcher) ask(own *watch) {
	w.mutex.Lock()
	own.isStale, own.isDue = false, false
	own.newest++
	number, offsets := own.newest, slices.Collect(maps.Keys(own.listeners))
	w.mutex.Unlock()

	r := sending(http.MethodPost, fmt.Sprintf("/queues/%s/wait?wait=%s", own.topic, apiDuration(watchHold)),
		map[string]any{"partition": own.partition, "offsets": offsets, "watch": own.name})
	r.silence = watchSilence
	var answer struct {
		Jobs   []*JobInfo `json:"jobs"`
		LookUp []int64    `json:"look_up"`
	}
	err := w.transport.attempt(own.ctx, r, watchSilence+min(w.transport.timeout, attemptTimeMax), &answer)

	w.mutex.Lock()
	defer w.mutex.Unlock()
	if err != nil || answer.LookUp == nil {
		answer.Jobs, answer.LookUp = nil, offsets
	}
	if err != nil && err.Status == http.StatusTooManyRequests {
		w.pollsUntil = time.Now().Add(pollingAfterBusy) // a busy broker begins no wait
	}
	for _, job := range answer.Jobs {
		own.tell(job.Offset, job)
	}
	for _, offset := range answer.LookUp {
		own.tell(offset, nil)
	}
	own.requests--
	own.isStale = own.isStale || number == own.newest
	w.renew(own)
}

func (own *watch) tell(offset int64, job *JobInfo) {
	for _, listener := range own.listeners[offset] {
		listener <- job
	}
	delete(own.listeners, offset)
}
