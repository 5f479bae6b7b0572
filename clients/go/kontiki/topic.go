package kontiki

import (
	"context"
	"fmt"
	"net/http"
	"strings"
)

// Event names a kind of event, with the type of its data. An event goes to each [Subscription] of its topic.
type Event[Data any] struct{ topic, name string }

// NewEvent gives the kind of event for this topic. The name chooses the handler, also in another language.
func NewEvent[Data any](topic, name string) Event[Data] { return Event[Data]{topic, name} }

// Topic gives the name of the event's topic.
func (e Event[Data]) Topic() string { return e.topic }

// Name gives the name of the event.
func (e Event[Data]) Name() string { return e.name }

// Publish stores one event, as [Task.Add] stores a job. A missing topic gives status 404.
func (e Event[Data]) Publish(ctx context.Context, client *Client, data Data, options ...PublishOption) (Added, error) {
	return only(client.add(ctx, client.publisher, e.topic, []*draft{newDraft(e.name, data, options)}))
}

// Topic declares a topic for events, and names its subscriptions.
type Topic struct {
	client *Client
	name   string
}

// Topic names a topic. It sends no request, and creates nothing.
func (c *Client) Topic(name string) *Topic { return &Topic{c, name} }

// Name gives the name of the topic, without the client's prefix.
func (t *Topic) Name() string { return t.name }

func (t *Topic) path() string { return "/api/topics/" + t.client.prefix + t.name }

// Ensure creates the topic, or alters only the given settings. Every process may call it at its start.
func (t *Topic) Ensure(ctx context.Context, options ...TopicOption) error {
	s := settingsOf(options)
	if err := checkName("topic", t.name); err != nil {
		return err
	} else if s.err != nil {
		return s.err
	}
	body := s.fields()
	if retention, isSet := body["retention.ms"]; isSet {
		delete(body, "retention.ms")
		body["settings"] = map[string]string{"retention.ms": fmt.Sprint(retention)}
	}
	var answer declaration
	err := t.client.transport.call(ctx, sending(http.MethodPut, t.path(), body), &answer)
	t.client.warn(ctx, answer.Warnings...)
	return err.orNil()
}

// Subscription gets each event of its topic, and has its own tries and dead letters.
// A worker serves it by [WorkerConfig.Subscription].
type Subscription struct {
	topic *Topic
	name  string
}

// Subscription names a subscription of this topic. It sends no request, and creates nothing.
func (t *Topic) Subscription(name string) *Subscription { return &Subscription{t, name} }

// Name gives the name of the subscription.
func (s *Subscription) Name() string { return s.name }

// group is the cluster's name for its share group.
func (s *Subscription) group() string { return s.topic.client.prefix + s.topic.name + "." + s.name }

func (s *Subscription) check() *Error {
	if err := checkName("topic", s.topic.name); err != nil {
		return err
	}
	if strings.Contains(s.name, ".") {
		return newError("The name of a subscription has no dot, unlike %.100q.", s.name)
	}
	return checkName("subscription", s.name)
}

func (s *Subscription) call(ctx context.Context, method string, body, fields any) error {
	if err := s.check(); err != nil {
		return err
	}
	return s.topic.client.transport.call(ctx, sending(method, s.topic.path()+"/subscriptions/"+s.name, body), fields).orNil()
}

// Ensure creates the subscription, or alters only the given settings. Every process may call it at its start.
// The topic then keeps each event until the subscription has finished it. It may have 2 to 10 [Tries].
func (s *Subscription) Ensure(ctx context.Context, options ...SubscriptionOption) error {
	given := settingsOf(options)
	if given.err != nil {
		return given.err
	}
	return s.call(ctx, http.MethodPut, given.fields(), nil)
}

// SubscriptionInfo counts the events of a subscription. Each field is nil if a leader is missing.
type SubscriptionInfo struct {
	// Backlog is the sum of Ready, Locked and Waiting.
	Backlog    *int64 `json:"backlog"`
	Ready      *int64 `json:"ready"`
	Locked     *int64 `json:"locked"`
	Waiting    *int64 `json:"waiting"`
	Dead       *int64 `json:"dead"`
	HasWorkers *bool  `json:"has_workers"`
}

// Describe counts the events that the subscription has not finished, and its dead letters.
func (s *Subscription) Describe(ctx context.Context) (*SubscriptionInfo, error) {
	info := new(SubscriptionInfo)
	if err := s.call(ctx, http.MethodGet, nil, info); err != nil {
		return nil, err
	}
	return info, nil
}

// Redrive gives the chosen dead letters to this subscription again, and gives their number.
func (s *Subscription) Redrive(ctx context.Context, filter LetterFilter) (int, error) {
	if err := s.check(); err != nil {
		return 0, err
	}
	client := s.topic.client
	choice := letterChoice{LetterFilter: filter, Origin: client.prefix + s.topic.name}
	return client.moveLetters(ctx, "dlq."+s.group(), "redrive", choice, nil)
}
