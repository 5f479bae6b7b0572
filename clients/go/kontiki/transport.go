package kontiki

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json/v2"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	callsMax     = 32 // under way at once, which bounds a client's connections
	pollsMax     = 16
	stepCallsMax = 128 // of a worker

	noticeAfter      = time.Second
	silenceFirst     = time.Second
	searchTime       = 2 * time.Second // A broker searches so long before it answers with a page.
	slowLinkPerByte  = 10 * time.Microsecond
	attemptTimeMax   = time.Minute
	attemptShareMax  = 0.8 // of the timeout. A single address may be a load balancer, so it gets a second attempt
	reusedBytesMax   = 8 << 20
	unknownVersion   = `The parameter "library" is unknown` // from brokers up to 0.7, unless they lack the method
	foreignAnswerTip = "Check the URL, and any proxy before the brokers."
)

var answerBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

type request struct {
	method, path string
	body         []byte
	// silence is the time within which the answer must begin, or 0.
	silence time.Duration
	// readsRefusals decodes the answer also after an error, since each receipt of a request counts by itself.
	readsRefusals bool

	// The other fields are for transport.call.

	// workTime is the time that a healthy broker may need for the request.
	workTime time.Duration
	// isIdempotent means that a repeat gets the same answer, also while the first request is under way, as for a GET.
	isIdempotent bool
	// isSentOnce means that a repeat could do harm.
	isSentOnce bool
	// isPoll lets the call wait only for other polls.
	isPoll bool
	// outlastsContext lets the end of the context prevent only the next attempt.
	outlastsContext bool
	// timeout replaces that of the client. It counts from began, or from now.
	timeout time.Duration
	began   time.Time
	// refusals may be shared by several calls.
	refusals *lastRefusal
	// hasLostAnswer is set after a failed attempt that may have taken effect.
	hasLostAnswer *bool
}

func get(path string) request { return request{method: http.MethodGet, path: path} }

// sending takes a body of the library's own making, or nil.
func sending(method, path string, body any) request {
	r := request{method: method, path: path}
	if body != nil {
		r.body = mustEncode(body)
	}
	return r
}

func mustEncode(ownValue any) []byte {
	text, err := json.Marshal(ownValue, lenientJSON)
	if err != nil {
		panic(fmt.Sprintf("kontiki: a %T is no JSON: %v", ownValue, err))
	}
	return text
}

func postOnce(path string, body any) request {
	r := sending(http.MethodPost, path, body)
	r.isSentOnce = true
	return r
}

// transport makes requests to a cluster. It stays with one address until that fails.
type transport struct {
	addresses    []*address
	login        *login
	timeout      time.Duration
	logger       *slog.Logger
	calls, polls chan struct{}

	current atomic.Int32 // the index of the address in use
	// Only a client that has never reached a broker warns, because its address may be wrong.
	isQuiet atomic.Bool
}

// call repeats the request until the timeout, and decodes the answer into fields, unless that is nil.
func (t *transport) call(ctx context.Context, r request, fields any) *Error {
	timeout := cmp.Or(r.timeout, t.timeout)
	if r.began.IsZero() {
		r.began = time.Now()
	}
	if r.refusals == nil {
		r.refusals = new(lastRefusal)
	}
	deadline, room, attempts := r.began.Add(timeout), t.calls, ctx
	if r.isPoll {
		room = t.polls
	}
	if r.outlastsContext {
		attempts = context.WithoutCancel(ctx)
	}
	if r.method == http.MethodGet || r.isIdempotent {
		r.silence = silenceFirst + time.Duration(len(r.body))*slowLinkPerByte + r.workTime
	}
	var last *Error
	mayHaveEffect, pauses := false, t.newPauses()
	for enter(ctx, room, deadline) {
		err := t.attempt(attempts, r, min(t.shareOf(r), time.Until(deadline)), fields)
		<-room
		if !err.isUnavailable() {
			t.isQuiet.Store(true)
			if err != nil && mayHaveEffect && !err.isAboutBody() {
				err.MayHaveEffect = true
			}
			return err
		}
		mayHaveEffect = mayHaveEffect || err.MayHaveEffect && r.method != http.MethodGet
		if attempts.Err() != nil {
			break
		}
		last, r.silence = err, 0
		if err.MayHaveEffect && r.isSentOnce {
			return err.withSentence("The call may have taken effect, so it is not repeated.")
		}
		if err.MayHaveEffect && r.hasLostAnswer != nil {
			*r.hasLostAnswer = true
		}
		r.refusals.note(err)
		if time.Since(r.began) >= noticeAfter && !t.isQuiet.Swap(true) {
			t.logger.WarnContext(ctx, fmt.Sprintf("Waiting up to %.0f s for a broker.", timeout.Seconds()), "error", err)
		}
		sleep(ctx, min(pauses.after(err), time.Until(deadline)))
	}
	failure := givenUp(ctx, last, timeout, cap(room))
	failure.MayHaveEffect = mayHaveEffect
	return r.refusals.explain(failure, r.began)
}

// givenUp makes the error of a call whose last attempt has failed, if it has made one.
func givenUp(ctx context.Context, last *Error, timeout time.Duration, others int) *Error {
	const late = "No broker has served the call within %v. %s"
	switch {
	case ctx.Err() == nil && last == nil:
		return errorOfKind(ErrUnavailable, late, timeout, fmt.Sprintf("It has waited behind %d other calls.", others))
	case ctx.Err() == nil:
		return last.reworded(late, timeout, last.Message)
	}
	ended := contextError(ctx, "The context has ended before a broker has served the call")
	if last == nil {
		return ended
	}
	return last.reworded("%s %s", ended.Message, last.Message).causedBy(ended.cause)
}

// shareOf keeps one silent broker from using all the time.
func (t *transport) shareOf(r request) time.Duration {
	if r.isSentOnce {
		return Forever
	}
	return min(time.Duration(float64(t.timeout)*min(1/float64(len(t.addresses)), attemptShareMax)), attemptTimeMax)
}

// enter gives false if the context or the time ends before the room has a place.
func enter(ctx context.Context, room chan struct{}, deadline time.Time) bool {
	left := time.Until(deadline)
	if left <= 0 || ctx.Err() != nil {
		return false
	}
	select {
	case room <- struct{}{}:
		return true
	default:
	}
	select {
	case room <- struct{}{}:
		return true
	case <-time.After(left):
	case <-ctx.Done():
	}
	return false
}

func (t *transport) newPauses() pauses { return pauses{addresses: len(t.addresses)} }

// attempt asks one broker. If that broker cannot serve, the next attempt goes to the next address.
func (t *transport) attempt(ctx context.Context, r request, timeout time.Duration, fields any) *Error {
	limited, cancel := context.WithTimeoutCause(ctx, timeout, errSilence)
	defer cancel()
	body := answerBuffers.Get().(*bytes.Buffer)
	defer func() {
		if body.Cap() <= reusedBytesMax {
			answerBuffers.Put(body)
		}
	}()
	index := t.current.Load()
	answer, err := t.exchange(limited, t.addresses[index], r, body)
	if err == nil {
		err = read(t.addresses[index], r, answer, body.Bytes(), fields)
	}
	// A caller may give up sooner than the attempt would. Its next call must not meet the same silent broker.
	if err != nil && !err.isFinal() && ctx.Err() != context.Canceled {
		t.current.CompareAndSwap(index, (index+1)%int32(len(t.addresses)))
	}
	return err
}

// exchange repeats the request once with a new token.
func (t *transport) exchange(ctx context.Context, to *address, r request, body *bytes.Buffer) (answer, *Error) {
	for mayRenew := true; ; mayRenew = false {
		login, err := t.login.current(ctx)
		if err != nil {
			return answer{}, err
		}
		answer, err := to.exchange(ctx, r, login, body)
		if answer.status != http.StatusUnauthorized || !t.login.discard(login) || !mayRenew {
			return answer, err
		}
	}
}

func (t *transport) closeIdle() {
	for _, one := range t.addresses {
		one.connections.CloseIdleConnections()
	}
}

// problem is an error in the form of the HTTP API.
type problem struct {
	Code    int    `json:"error_code"`
	Message string `json:"message"`
}

func read(from *address, r request, answer answer, body []byte, fields any) *Error {
	if fields == nil {
		fields = new(struct{})
	}
	var told problem
	var malformed error
	if answer.status == http.StatusOK {
		if malformed = json.Unmarshal(body, fields, lenientJSON); malformed == nil {
			return nil
		}
	} else if malformed = json.Unmarshal(body, &told, lenientJSON); malformed == nil && r.readsRefusals {
		malformed = json.Unmarshal(body, fields, lenientJSON)
	}
	var err *Error
	switch {
	case malformed != nil || told.Code == 0:
		route, _, _ := strings.Cut(r.path, "?")
		err = newError("%s %s%s has got an answer with status %d, and without the JSON of Kontiki's API. %s",
			r.method, from.base, route, answer.status, foreignAnswerTip).causedBy(malformed)
		err.Status = answer.status
		// A repeat may pass, unless the request is at fault.
		if !slices.Contains([]int{400, 413, 414, 431}, answer.status) {
			err.kind, err.MayHaveEffect = ErrUnavailable, true
		}
	case told.Code == codeNoMethod, told.Code == codeBadRequest && strings.HasPrefix(told.Message, unknownVersion):
		err = brokerError(codeOldBroker,
			"The library has version "+Version+", and the broker has 0.7 or older. Upgrade the brokers first.")
	default:
		err = brokerError(told.Code, told.Message)
	}
	err.retryAfter = answer.retryAfter
	return err
}
