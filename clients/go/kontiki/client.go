package kontiki

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net/url"
	"slices"
	"strings"
	"time"
)

const (
	timeoutDefault = 30 * time.Second
	pageRows       = 500
)

// Config describes a cluster and a login. Only URLs is required.
type Config struct {
	// URLs are the HTTP addresses of all brokers or of a load balancer, such as "http://localhost:9094".
	URLs []string

	// User and Password are a login.
	User, Password string
	// Token is a bearer token of single sign-on, in place of User and Password.
	Token string
	// TokenFunc gives such a token. It is called again when a broker refuses the last one.
	// Concurrent requests share a call, whose context lasts 30 s.
	TokenFunc func(context.Context) (string, error)

	// CAFile has the PEM certificates that replace the system's trusted ones.
	CAFile string
	// CertFile and KeyFile are the client's PEM certificate and key. New connections use renewed files.
	CertFile, KeyFile string
	// TLS has further settings for https. The three files replace their parts of it.
	TLS *tls.Config

	// Timeout is the time for which a call is repeated. The default is 30 s. For adds it is 100 s at most.
	Timeout time.Duration
	// Prefix begins the cluster's names of this client's queues, topics and schedules, such as "shop.".
	Prefix string
	// Hooks run around this client's adds, and around the handlers and steps of its workers. The first is outermost.
	Hooks []Hook
	// Logger gets the warnings of the client, and the log of its workers. The default is [slog.Default].
	Logger *slog.Logger
}

// Client makes the calls to a cluster. It connects when it is used. Make one, and share it among all goroutines.
type Client struct {
	urls    []*url.URL
	secure  *tls.Config
	login   *login
	timeout time.Duration
	prefix  string
	hooks   hooks
	logger  *slog.Logger

	transport *transport
	adder     *adder
	publisher *adder
	watcher   *watcher
}

// NewClient checks the configuration. It sends no request.
func NewClient(config Config) (*Client, error) {
	switch {
	case len(config.URLs) == 0:
		return nil, newError("Give at least one URL, such as http://localhost:9094.")
	case config.Timeout < 0:
		return nil, newError("Timeout must be above 0, not %v.", config.Timeout)
	case config.Prefix != "" && !isName(config.Prefix):
		return nil, newError("The prefix must be letters, digits, '.', '_' and '-', unlike %q.", config.Prefix)
	}
	c := &Client{
		timeout: cmp.Or(config.Timeout, timeoutDefault),
		prefix:  config.Prefix,
		hooks:   hooksOf(config.Hooks),
		logger:  cmp.Or(config.Logger, slog.Default()),
	}
	var err *Error
	if c.login, err = newLogin(config); err != nil {
		return nil, err
	}
	if c.secure, err = tlsOf(config); err != nil {
		return nil, err
	}
	for _, text := range config.URLs {
		parts, err := parseURL(text, c.secure != nil)
		if err != nil {
			return nil, err
		}
		c.urls = append(c.urls, parts)
	}
	c.transport = c.newTransport(callsMax)
	c.adder, c.publisher = newAdder(c.transport, jobRoute), newAdder(c.transport, eventRoute)
	c.watcher = &watcher{transport: c.transport}
	return c, nil
}

// newTransport has connections of its own.
func (c *Client) newTransport(calls int) *transport {
	t := &transport{
		login:   c.login,
		timeout: c.timeout,
		logger:  c.logger,
		calls:   make(chan struct{}, calls),
		polls:   make(chan struct{}, pollsMax),
	}
	for _, base := range c.urls {
		t.addresses = append(t.addresses, newAddress(base, c.secure))
	}
	return t
}

// Close closes the idle connections. A later call connects again.
func (c *Client) Close() { c.transport.closeIdle() }

// Queues lists the queues that the user may describe. With a prefix it lists only those that have it, and leaves it out.
func (c *Client) Queues(ctx context.Context) ([]*QueueInfo, error) {
	queues, err := listed(ctx, c, "queues", "", func(queue *QueueInfo) *string { return &queue.Name })
	return queues, err.orNil()
}

// listed reads all pages of /api/KIND. It gives the rows whose names have the client's prefix, and cuts that off.
func listed[Row any](ctx context.Context, c *Client, kind, query string, nameOf func(*Row) *string) ([]*Row, *Error) {
	var rows []*Row
	seen := map[string]bool{} // a new row moves the later pages
	for skip := 0; ; {
		var page struct {
			Total     int    `json:"total"`
			Queues    []*Row `json:"queues"`
			Schedules []*Row `json:"schedules"`
		}
		path := fmt.Sprintf("/api/%s?skip=%d&limit=%d%s%s", kind, skip, pageRows, parameter("filter", c.prefix), query)
		if err := c.transport.call(ctx, get(path), &page); err != nil {
			return nil, err
		}
		news := slices.Concat(page.Queues, page.Schedules)
		for _, row := range news {
			name := nameOf(row)
			if own, isOurs := strings.CutPrefix(*name, c.prefix); isOurs && !seen[own] {
				*name, seen[own] = own, true
				rows = append(rows, row)
			}
		}
		if skip += len(news); skip >= page.Total || len(news) == 0 {
			return rows, nil
		}
	}
}

func isName(name string) bool {
	return name != "" && !strings.ContainsFunc(name, func(r rune) bool {
		return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || r == '.' || r == '_' || r == '-')
	})
}

func checkName(kind, name string) *Error {
	if isName(name) {
		return nil
	}
	return newError("%.100q is not the name of a %s. Use letters, digits, '.', '_' and '-'.", name, kind)
}
