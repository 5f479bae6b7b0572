package kontiki

import (
	"context"
	"encoding/base64"
	"strings"
	"sync/atomic"
)

// login makes the header Authorization. Concurrent requests share one call of the token function.
type login struct {
	newToken func(context.Context) (string, error)
	renewing chan struct{} // holds an item during that call
	header   atomic.Pointer[string]
}

func newLogin(config Config) (*login, *Error) {
	l := &login{newToken: config.TokenFunc, renewing: make(chan struct{}, 1)}
	hasUser, hasToken, hasFunc := config.User != "", config.Token != "", config.TokenFunc != nil
	switch {
	case hasUser != (config.Password != ""):
		return nil, newError("Give both User and Password, or neither.")
	case hasUser && (hasToken || hasFunc), hasToken && hasFunc:
		return nil, newError("Give only one of User, Token and TokenFunc.")
	case hasUser:
		l.header.Store(new("Basic " + base64.StdEncoding.EncodeToString([]byte(config.User+":"+config.Password))))
	case hasToken:
		return l, l.useToken(config.Token)
	}
	return l, nil
}

// current gives nil for a client without a login.
func (l *login) current(ctx context.Context) (*string, *Error) {
	if header := l.header.Load(); header != nil || l.newToken == nil {
		return header, nil
	}
	select {
	case l.renewing <- struct{}{}:
		defer func() { <-l.renewing }()
	case <-ctx.Done():
		return nil, errorOfKind(ErrUnavailable, "The token function has not answered.")
	}
	if header := l.header.Load(); header != nil {
		return header, nil
	}
	var token string
	if err := recovering(func() (err error) { token, err = l.newToken(ctx); return err }); err != nil {
		// The cause may contain a secret, so the message leaves it out.
		return nil, errorOfKind(ErrUnavailable, "The token function has failed.").causedBy(err)
	}
	if err := l.useToken(token); err != nil {
		return nil, err
	}
	return l.header.Load(), nil
}

// discard forgets a header that a broker has refused. It gives false if there can be no other.
func (l *login) discard(refused *string) bool {
	if l.newToken != nil {
		l.header.CompareAndSwap(refused, nil)
	}
	return l.newToken != nil
}

func (l *login) useToken(token string) *Error {
	token = strings.TrimSpace(token)
	if token == "" || strings.ContainsFunc(token, func(r rune) bool { return r < '!' || r > '~' }) {
		return newError("A token must be a text of ASCII characters without blanks.")
	}
	l.header.Store(new("Bearer " + token))
	return nil
}
