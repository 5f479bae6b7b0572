package kontiki

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// A take whose answer is not read costs its jobs a try. So a stop waits for the last take, which must be short.
	takeWait = 2 * time.Second
	lockMin  = time.Second // a queue of SQS can have less, which is too short to renew
	// lockUsual is the broker's default.
	lockUsual       = 30 * time.Second
	takeTimeoutMin  = 5 * time.Second
	takeTimeoutMax  = 30 * time.Second
	noProgressPause = time.Minute // after a refusal
	// The texts of a request with several jobs then pass a proxy's usual bound of 1 MiB, also with their escapes.
	batchBytesMax = 150_000
)

// ask is what a take asks for.
type ask struct {
	slots    int // any job may come for these
	prefetch int // further jobs, if the leader lets them wait in the worker
	wait     time.Duration
}

// reply is the answer to any request of a worker.
type reply struct {
	Messages       []takenMessage `json:"messages"`
	LockMs         int64          `json:"lock_ms"`
	KeepsResults   bool           `json:"keeps_results"`
	KeepsSteps     bool           `json:"keeps_steps"`
	AllowsPrefetch bool           `json:"allows_prefetch"`
	// Cancelled has the receipts whose jobs were cancelled before their acceptance.
	Cancelled []string  `json:"cancelled"`
	Failed    []string  `json:"failed"`
	Problems  []problem `json:"problems"`

	err     *Error
	sentAt  time.Time
	leases  []*lease
	refused map[string]*Error
}

// refusalOf counts each receipt by itself, whatever the status.
func (r *reply) refusalOf(l *lease) *Error {
	if r.Failed == nil {
		return r.err
	}
	return r.refused[l.receipt]
}

// routes makes a worker's requests. Each method makes one attempt. Only this part knows the prefix and the group.
type routes struct {
	worker    *Worker
	transport *transport
	// ctx outlasts the stop, so that no take with jobs is abandoned.
	ctx context.Context

	// checkQueues sets these before the first take.
	lock        string // a parameter, unless the queue's own lock serves
	takeTimeout time.Duration

	withoutProgressUntil atomic.Pointer[time.Time]
}

// checkQueues is needed because a take would also work on a plain topic. It fits the takes to the shortest lock.
func (r *routes) checkQueues(ctx context.Context, timeout time.Duration) *Error {
	lock := Forever
	for _, queue := range r.worker.queues {
		info, err := r.describe(ctx, queue, timeout)
		if err != nil {
			return err
		}
		lock = min(lock, info.Lock)
	}
	if lock < lockMin {
		r.lock = "&lock=" + apiDuration(lockUsual)
	}
	r.takeTimeout = min(max(lock/3, takeTimeoutMin), takeTimeoutMax)
	return nil
}

func (r *routes) describe(ctx context.Context, queue string, timeout time.Duration) (info QueueInfo, err *Error) {
	if group := r.worker.group; group != "" {
		err = r.transport.attempt(ctx, get("/api/group?name="+group+"&limit=1"), timeout, nil)
		if err.hasCode(codeNoGroup) {
			err = err.reworded("The subscription '%s' does not exist. Call its Ensure first.", group)
		}
		return QueueInfo{Lock: lockUsual}, err
	}
	name, _, _ := strings.Cut(queue, ":")
	err = r.transport.attempt(ctx, get("/api/queues/"+r.worker.client.prefix+name), timeout, &info)
	return info, err
}

func (r *routes) take(a ask) *reply {
	prefix := r.worker.client.prefix
	from := prefix + strings.Join(r.worker.queues, ","+prefix)
	if r.worker.group != "" {
		return r.postTake("/queues/"+from+"/"+r.worker.group+"/take?", a, nil)
	}
	return r.postTake("/queues/take?from="+from+"&", a, nil)
}

// takeLast ends a burst if it finds no job. A broker decides a redriven follower within the time of two takes.
func (r *routes) takeLast(a ask) *reply {
	answer := r.take(a)
	if len(answer.leases) > 0 || answer.err != nil || r.worker.group != "" {
		return answer
	}
	for _, queue := range r.worker.queues {
		info, err := r.describe(r.ctx, queue, r.takeTimeout)
		if err != nil || info.Ready != nil && *info.Ready > 0 || info.Followers != nil && *info.Followers > 0 {
			return r.take(a)
		}
	}
	return answer
}

// settleAndTake serves only one queue.
func (r *routes) settleAndTake(decisions []decision, a ask) *reply {
	body := append(bufferFor(decisions), '{')
	for _, kind := range [...]verdictKind{kindAccept, kindRelease, kindGiveBack, kindReject} {
		hasAny := false
		for _, one := range decisions {
			if one.verdict.kind != kind {
				continue
			}
			if !hasAny {
				body, hasAny = append(appendQuoted(body, kind), ":["...), true
			}
			body = append(one.verdict.appendEntry(body, one.lease.receipt, true), ',')
		}
		if hasAny {
			body = append(body[:len(body)-1], "],"...)
		}
	}
	body[len(body)-1] = '}'
	return r.postTake(r.pathOf(decisions[0].lease)+"/next?", a, body)
}

// settle takes decisions of one queue, with the same kind, reason and wait.
func (r *routes) settle(decisions []decision, timeout time.Duration) *reply {
	first, common := decisions[0].lease, decisions[0].verdict
	if common.kind == kindWait {
		body := mustEncode(map[string]any{"receipt": first.receipt, "action": "wait", "for": common.waits})
		return r.post("/queues/"+first.key.topic+"/steps", body, timeout)
	}
	path := r.pathOf(first) + "/" + strings.ReplaceAll(string(common.kind), "_", "-")
	if common.wait != "" {
		path += "?wait=" + common.wait
	}
	body := append(bufferFor(decisions), `{"receipts":[`...)
	for _, one := range decisions {
		body = append(one.verdict.appendEntry(body, one.lease.receipt, false), ',')
	}
	body[len(body)-1] = ']'
	return r.post(path, append(appendField(body, "reason", common.reason), '}'), timeout)
}

// renewal is a lease with the progress that its request carries.
type renewal struct {
	lease    *lease
	progress *string
}

// extend takes leases of one queue, with the same length of lock.
func (r *routes) extend(renewals []renewal, timeout time.Duration) *reply {
	type entry struct {
		Receipt  string  `json:"receipt"`
		Progress *string `json:"progress,omitzero"`
	}
	until := r.withoutProgressUntil.Load()
	mayShow, hasProgress := until == nil || time.Now().After(*until), false
	entries := make([]entry, len(renewals))
	for index, one := range renewals {
		if entries[index].Receipt = one.lease.receipt; mayShow && one.progress != nil {
			entries[index].Progress, hasProgress = one.progress, true
		}
	}
	first := renewals[0].lease
	path := r.pathOf(first) + "/extend?lock=" + apiDuration(first.lock)
	answer := r.post(path, mustEncode(map[string]any{"receipts": entries}), timeout)
	if !hasProgress || !answer.err.isAboutBody() {
		return answer
	}
	r.withoutProgressUntil.Store(new(time.Now().Add(noProgressPause)))
	r.worker.reporter.reportLater(answer.err.reworded("The progress of jobs is not shown. %s", answer.err), nil)
	return r.extend(renewals, timeout)
}

func (r *routes) pathOf(l *lease) string {
	if r.worker.group != "" {
		return "/queues/" + l.key.topic + "/" + r.worker.group
	}
	return "/queues/" + l.key.topic + "/" + l.key.topic
}

func (r *routes) postTake(route string, a ask, body []byte) *reply {
	prefetch := ""
	if a.prefetch > 0 {
		prefetch = "&prefetch=" + strconv.Itoa(a.prefetch)
	}
	path := fmt.Sprintf("%smax=%d%s&wait=%s%s&worker=%s&spare=true",
		route, a.slots, prefetch, apiDuration(a.wait), r.lock, r.worker.config.Name)
	return r.post(path, body, a.wait+r.takeTimeout)
}

func (r *routes) post(path string, body []byte, timeout time.Duration) *reply {
	answer := &reply{sentAt: time.Now()}
	err := r.transport.attempt(r.ctx, request{method: http.MethodPost, path: path, body: body, readsRefusals: true},
		timeout, answer)
	if answer.err = err; err != nil && err.Code == 0 {
		return &reply{err: err, sentAt: answer.sentAt} // a part of a malformed answer may have been read
	}
	if len(answer.Failed) > 0 {
		answer.refused = make(map[string]*Error, len(answer.Failed))
		for index, told := range answer.Problems[:min(len(answer.Problems), len(answer.Failed))] {
			answer.refused[answer.Failed[index]] = brokerError(told.Code, told.Message)
		}
	}
	answer.leases = make([]*lease, len(answer.Messages))
	for index := range answer.Messages {
		answer.leases[index] = r.worker.newLease(&answer.Messages[index], answer, answer.sentAt)
	}
	return answer
}

func bufferFor(decisions []decision) []byte {
	size := 32
	for _, one := range decisions {
		size += len(one.lease.receipt) + one.verdict.size()*9/8 + 32
	}
	return make([]byte, 0, size)
}

// batchesBy divides the items into batches whose items have the same key, and fit into one request.
func batchesBy[Item any, Key comparable](items []Item, describe func(Item) (key Key, bytes int)) [][]Item {
	type open struct{ index, bytes int }
	var batches [][]Item
	newest := map[Key]open{}
	for _, item := range items {
		key, bytes := describe(item)
		last, isOpen := newest[key]
		if !isOpen || len(batches[last.index]) == requestJobsMax || last.bytes+bytes > batchBytesMax {
			last, batches = open{index: len(batches)}, append(batches, nil)
		}
		batches[last.index] = append(batches[last.index], item)
		newest[key] = open{last.index, last.bytes + bytes}
	}
	return batches
}
