package kontiki

import (
	"context"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"
)

const (
	pauseFirst = 100 * time.Millisecond
	pauseMax   = time.Second
)

// never is later than any deadline.
var never = time.Unix(1<<40, 0)

// pauses are those between the attempts of one request. They grow with each round of all addresses.
type pauses struct {
	addresses int
	failures  int
}

func (p *pauses) after(err *Error) time.Duration {
	rounds := min(p.failures/p.addresses, 10)
	p.failures++
	pause := jittered(min(pauseFirst<<rounds, pauseMax), 0.5, 1)
	// 503 speaks only for one broker, so the others are asked first.
	if err.Status == http.StatusTooManyRequests ||
		err.Status == http.StatusServiceUnavailable && p.failures%p.addresses == 0 {
		return max(pause, jittered(err.retryAfter, 1, 1.25))
	}
	return pause
}

func jittered(duration time.Duration, least, most float64) time.Duration {
	return time.Duration(float64(duration) * (least + (most-least)*rand.Float64()))
}

// sleep gives false if the context has ended.
func sleep(ctx context.Context, duration time.Duration) bool {
	select {
	case <-time.After(duration):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

func earlier(one, other time.Time) time.Time {
	if other.Before(one) {
		return other
	}
	return one
}

// lastRefusal keeps a broker's reason for the error of a call. The last attempt often gets no answer, because the
// deadline cuts it short.
type lastRefusal struct {
	mutex   sync.Mutex
	refusal *Error
	notedAt time.Time
}

// note also keeps a proxy's answer, unless a broker has answered.
func (l *lastRefusal) note(err *Error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if err.Code != 0 || err.Status != 0 && (l.refusal == nil || l.refusal.Code == 0) {
		l.refusal, l.notedAt = err, time.Now()
	}
}

// explain adds the refusal to an error without a broker's reason, unless the refusal is older than the call.
func (l *lastRefusal) explain(err *Error, since time.Time) *Error {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if err.Code != 0 || l.refusal == nil || l.notedAt.Before(since) || l.refusal.Code == 0 && err.Status != 0 {
		return err
	}
	both := err.withSentence("An earlier request was refused: " + l.refusal.Message)
	both.Status, both.Code = l.refusal.Status, l.refusal.Code
	return both
}
