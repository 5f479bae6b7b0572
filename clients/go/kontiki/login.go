package kontiki

import (
	"context"
	"encoding/base64"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	tokenPatience = 10 * time.Second // then a token function that has not answered is called again
	tokenTimeout  = 30 * time.Second
)

// login makes the header Authorization. Concurrent requests share one call of the token function.
type login struct {
	newToken func(context.Context) (string, error)
	header   atomic.Pointer[string]

	mutex   sync.Mutex
	pending *tokenCall
}

type tokenCall struct {
	began  time.Time
	done   chan struct{}
	header *string
	err    *Error
}

func newLogin(config Config) (*login, *Error) {
	l := &login{newToken: config.TokenFunc}
	hasUser, hasToken, hasFunc := config.User != "", config.Token != "", config.TokenFunc != nil
	switch {
	case hasUser != (config.Password != ""):
		return nil, newError("Give both User and Password, or neither.")
	case hasUser && (hasToken || hasFunc), hasToken && hasFunc:
		return nil, newError("Give only one of User, Token and TokenFunc.")
	case hasUser:
		l.header.Store(new("Basic " + base64.StdEncoding.EncodeToString([]byte(config.User+":"+config.Password))))
	case hasToken:
		_, err := l.useToken(config.Token)
		return l, err
	}
	return l, nil
}

// current gives nil for a client without a login.
func (l *login) current(ctx context.Context) (*string, *Error) {
	if header := l.header.Load(); header != nil || l.newToken == nil {
		return header, nil
	}
	l.mutex.Lock()
	if l.pending == nil || time.Since(l.pending.began) > tokenPatience {
		if header := l.header.Load(); header != nil {
			l.mutex.Unlock()
			return header, nil
		}
		l.pending = &tokenCall{began: time.Now(), done: make(chan struct{})}
		go l.renew(context.WithoutCancel(ctx), l.pending)
	}
	call := l.pending
	l.mutex.Unlock()
	select {
	case <-call.done:
	case <-ctx.Done():
		return nil, errorOfKind(ErrUnavailable, "The token function has not answered.")
	}
	if call.err != nil {
		return nil, new(*call.err) // each request may change its error
	}
	return call.header, nil
}

// renew has its own goroutine, so a function that ignores its context holds no request beyond that request's time.
func (l *login) renew(ctx context.Context, call *tokenCall) {
	ctx, cancel := context.WithTimeout(ctx, tokenTimeout)
	defer cancel()
	defer func() {
		l.mutex.Lock()
		defer l.mutex.Unlock()
		if l.pending == call {
			l.pending = nil
		}
		close(call.done)
	}()
	// The cause may contain a secret, so the message leaves it out.
	call.err = errorOfKind(ErrUnavailable, "The token function has failed.")
	var token string
	if call.err.cause = recovering(func() (err error) { token, err = l.newToken(ctx); return err }); call.err.cause == nil {
		call.header, call.err = l.useToken(token)
	}
}

// discard forgets a header that a broker has refused. It gives false if there can be no other.
func (l *login) discard(refused *string) bool {
	if l.newToken != nil {
		l.header.CompareAndSwap(refused, nil)
	}
	return l.newToken != nil
}

func (l *login) useToken(token string) (*string, *Error) {
	token = strings.TrimSpace(token)
	if token == "" || strings.ContainsFunc(token, func(r rune) bool { return r < '!' || r > '~' }) {
		return nil, newError("A token must be a text of ASCII characters without blanks.")
	}
	header := new("Bearer " + token)
	l.header.Store(header)
	return header, nil
}
