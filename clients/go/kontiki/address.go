package kontiki

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

const (
	idleConnectionsMax = stepCallsMax + 16
	idleTimeMax        = 30 * time.Second // a broker closes a connection after 60 s
	connectTimeFirst   = time.Second
	connectTimeMax     = 8 * time.Second
	answerBytesMax     = 512 << 20
	kafkaPort          = "9092"
)

var errSilence = errors.New("timed out")

// address speaks HTTP with one broker.
type address struct {
	base        *url.URL
	connections *http.Transport
	// Each timeout doubles the time for the next connect, so that a slow link works too.
	connectTimeouts atomic.Int32
}

type answer struct {
	status     int
	retryAfter time.Duration
}

// parseURL keeps the text out of its errors, since it may contain a password.
func parseURL(text string, hasTLS bool) (*url.URL, *Error) {
	parts, err := url.Parse(strings.TrimRight(text, "/"))
	switch {
	case strings.Count(text, "://") > 1:
		return nil, newError("Give each URL in a string of its own.")
	case strings.Contains(text, "@"):
		return nil, newError("A URL must not contain a login. Set User and Password.")
	case err != nil, strings.ContainsAny(text, "?#"), parts.Hostname() == "",
		parts.Scheme != "http" && parts.Scheme != "https":
		return nil, newError("Each URL must have the form http://HOST:PORT or https://HOST:PORT.")
	case hasTLS && parts.Scheme != "https":
		return nil, newError("The settings for TLS have no effect on %s. Use https.", parts)
	}
	if _, err := strconv.ParseUint(parts.Port(), 10, 16); err != nil && parts.Port() != "" {
		return nil, newError("The port of %s must be below 65536.", parts)
	}
	return parts, nil
}

// tlsOf gives nil if the configuration says nothing about TLS.
func tlsOf(config Config) (*tls.Config, *Error) {
	secure := config.TLS.Clone()
	if config.CAFile+config.CertFile+config.KeyFile == "" {
		return secure, nil
	}
	if secure == nil {
		secure = new(tls.Config)
	}
	if config.CAFile != "" {
		text, err := os.ReadFile(config.CAFile)
		if err != nil {
			return nil, newError("Cannot read CAFile: %v.", err).causedBy(err)
		}
		if secure.RootCAs = x509.NewCertPool(); !secure.RootCAs.AppendCertsFromPEM(text) {
			return nil, newError("CAFile %q has no certificate in the PEM format.", config.CAFile)
		}
	}
	if config.CertFile+config.KeyFile == "" {
		return secure, nil
	}
	first, err := tls.LoadX509KeyPair(config.CertFile, config.KeyFile)
	if err != nil {
		return nil, newError("Cannot read CertFile and KeyFile: %v.", err).causedBy(err)
	}
	var newest atomic.Pointer[tls.Certificate]
	newest.Store(&first)
	secure.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		// During a renewal the two files may not match. The last pair then serves.
		if renewed, err := tls.LoadX509KeyPair(config.CertFile, config.KeyFile); err == nil {
			newest.Store(&renewed)
		}
		return newest.Load(), nil
	}
	return secure, nil
}

func newAddress(base *url.URL, secure *tls.Config) *address {
	a := &address{base: base}
	a.connections = &http.Transport{
		DialContext:         a.dial,
		TLSClientConfig:     secure.Clone(),
		TLSHandshakeTimeout: connectTimeMax,
		MaxIdleConnsPerHost: idleConnectionsMax,
		IdleConnTimeout:     idleTimeMax,
		DisableCompression:  true,
		WriteBufferSize:     32 << 10,
		ReadBufferSize:      32 << 10,
	}
	return a
}

func (a *address) dial(ctx context.Context, network, target string) (net.Conn, error) {
	began, timeout := time.Now(), connectTimeFirst<<a.connectTimeouts.Load()
	connection, err := (&net.Dialer{Timeout: timeout}).DialContext(ctx, network, target)
	took := time.Since(began)
	if err == nil && took < connectTimeFirst {
		a.connectTimeouts.Store(0)
	} else if err != nil && took >= timeout && timeout < connectTimeMax {
		a.connectTimeouts.Store(int32(timeout/connectTimeFirst/2) + 1)
	}
	return connection, err
}

// exchange fails unless the answer begins within the request's silence, and is whole when the context ends.
func (a *address) exchange(ctx context.Context, r request, login *string, body *bytes.Buffer) (answer, *Error) {
	var isConnected atomic.Bool // no byte of a request is sent before
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(httptrace.GotConnInfo) { isConnected.Store(true) },
	})
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	outgoing, err := http.NewRequestWithContext(ctx, r.method, a.base.String()+withVersion(r.path), bytes.NewReader(r.body))
	if err != nil {
		return answer{}, newError("Cannot make the request: %v.", err).causedBy(err)
	}
	if login != nil {
		outgoing.Header["Authorization"] = []string{*login}
	}
	if r.body != nil {
		outgoing.Header["Content-Type"] = []string{"application/json"}
	}
	outgoing.Header["User-Agent"] = []string{"kontiki-go/" + Version} // the broker words its advice for it
	var silence *time.Timer
	if r.silence > 0 {
		silence = time.AfterFunc(r.silence, func() { cancel(errSilence) })
	}
	incoming, err := a.connections.RoundTrip(outgoing)
	if silence != nil {
		silence.Stop()
	}
	if err == nil {
		defer incoming.Body.Close()
		body.Reset()
		_, err = body.ReadFrom(io.LimitReader(incoming.Body, answerBytesMax))
	}
	if err != nil {
		if ctx.Err() == nil || context.Cause(ctx) == errSilence {
			a.connections.CloseIdleConnections() // after a failover, they are dead too
		}
		return answer{}, a.errorFor(err, isConnected.Load())
	}
	seconds, _ := strconv.ParseUint(incoming.Header.Get("Retry-After"), 10, 31) // a date or no header counts as 0
	return answer{incoming.StatusCode, time.Duration(seconds) * time.Second}, nil
}

func (a *address) errorFor(err error, isConnected bool) *Error {
	if _, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err); isUntrusted {
		return newError("The certificate of %s is not trusted: %v. Check CAFile.", a.base, err).causedBy(err)
	}
	// crypto/tls has no type for the alerts that it receives.
	if alert, ok := errors.AsType[*net.OpError](err); ok && alert.Op == "remote error" &&
		strings.Contains(alert.Error(), "certificate") {
		return newError("%s needs a client certificate that it trusts: %v. Check CertFile.", a.base, err).causedBy(err)
	}
	failure := errorOfKind(ErrUnavailable, "%s has not answered: %v.", a.base, err)
	if a.base.Port() == kafkaPort {
		failure.Message += " That port is usually for Kafka's clients. Use the HTTP port, by default 9094."
	}
	// A connect's own timeout must not look like the end of the caller's context.
	if !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, context.Canceled) {
		failure.cause = err
	}
	failure.MayHaveEffect = isConnected
	return failure
}

// withVersion puts the version first, because a broker names only the first parameter that it refuses.
func withVersion(path string) string {
	route, query, hasQuery := strings.Cut(path, "?")
	if hasQuery {
		return route + "?library=" + Version + "&" + query
	}
	return route + "?library=" + Version
}

// escaped fits into a path and into a query.
func escaped(text string) string {
	return strings.ReplaceAll(url.QueryEscape(text), "+", "%20")
}

// parameter leaves an empty value out.
func parameter(name, value string) string {
	if value == "" {
		return ""
	}
	return "&" + name + "=" + escaped(value)
}
