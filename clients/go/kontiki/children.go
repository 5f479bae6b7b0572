package kontiki

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"slices"
)

const childrenMax = 10_000

// Call adds a child to any queue, and gives its result. Until then it gives [ErrSuspended], and the job waits without
// a worker. If the child is not accepted, or has not ended [Within] the limit, it gives a [*ChildFailedError].
//
// A child cannot have the options [UniqueID], [Token], [InBatch], [After] and [MayBeEmpty].
func (d *Delivery) Call[Result any](
	ctx context.Context, step string, child NewJob[Result], options ...WaitOption,
) (Result, error) {
	return only(d.CallMany(ctx, step, []NewJob[Result]{child}, options...))
}

// CallMany is like [Delivery.Call] for up to 10,000 children. It gives their results in order, once all have ended.
// Each delivery must give it the same children, so compute a list that can change in a step.
func (d *Delivery) CallMany[Result any](
	ctx context.Context, step string, children []NewJob[Result], options ...WaitOption,
) ([]Result, error) {
	if len(children) > childrenMax {
		return nil, stepRefusal(codeStepTooLarge, "The call %.100q has more than %d children. Let each child call a part.",
			step, childrenMax)
	}
	c := &call{lease: d.held(), step: step}
	for _, child := range children {
		c.queues, c.children = append(c.queues, child.queue), append(c.children, newDraft(child.name, child.data, child.options))
	}
	ends, err := c.run(ctx, settingsOf(options))
	if err != nil {
		return nil, err
	}
	results := make([]Result, len(ends))
	for index, end := range ends {
		if results[index], err = decodeSaved[Result]("A result of the call", step, end.Result, nil); err != nil {
			return nil, err
		}
	}
	return results, nil
}

// call is a step that adds children.
type call struct {
	lease    *lease
	step     string
	queues   []string
	children []*draft
	// The broker compares the digest of a replay with that of the first request.
	digest, limit string
}

// run gives the children once all are accepted.
func (c *call) run(ctx context.Context, given *settings) ([]ChildInfo, error) {
	if refusal := c.check(given); refusal != nil {
		return nil, refusal
	}
	l, s := c.lease, &c.lease.steps
	s.mutex.Lock()
	defer s.mutex.Unlock()
	at, saved, err := l.begin(ctx, stepName{"call", c.step})
	if err != nil {
		return nil, err
	}
	if saved == nil || saved.Digest != c.digest {
		if err := l.entered(at, func() (err error) { saved, err = c.send(ctx); return err }); err != nil {
			return nil, l.failedIn(at, err)
		}
		s.keep(saved)
	}
	if saved.State == "waiting" {
		return nil, l.suspend(at, stepWait{stepName: saved.stepName})
	}
	for index := range saved.Children {
		child := &saved.Children[index]
		if child.Index = index; child.ResultBytes != nil {
			child.Result = Value(child.ResultBytes)
		}
	}
	if saved.State == "failed" {
		return nil, &ChildFailedError{c.step, saved.Children, saved.Error}
	}
	if len(saved.Children) != len(c.children) {
		return nil, newError("The answer to a call of %d children has %d. %s",
			len(c.children), len(saved.Children), foreignAnswerTip)
	}
	return saved.Children, nil
}

// check also makes the digest, before any hook changes the headers.
func (c *call) check(given *settings) (refusal *Error) {
	if c.limit, refusal = given.limitOf(c.step); refusal != nil {
		return refusal
	}
	hash := sha256.New()
	var text []byte
	for index, child := range c.children {
		if child.uniqueID+child.token+child.batch+child.after != "" || child.mayBeEmpty {
			child.refuse("It has UniqueID, Token, InBatch, After or MayBeEmpty, which a child cannot have.")
		}
		for _, err := range []*Error{checkName("queue", c.queues[index]), child.err, child.encode()} {
			if err != nil {
				return c.wrongChild(index, err)
			}
		}
		text = appendField(appendField(appendQuoted(text[:0], c.queues[index]), "key", child.key), "id", child.id)
		hash.Write(append(appendHeaders(text, child.headers), child.value...))
	}
	c.digest = hex.EncodeToString(hash.Sum(nil)[:16])
	return nil
}

func (c *call) wrongChild(index int, err *Error) *Error {
	return stepRefusal(codeBadRequest, "Child %d of the call %.100q is wrong: %s", index, c.step, err).causedBy(err.cause)
}

// send lets the hooks surround the request, once for each queue.
func (c *call) send(ctx context.Context) (*savedStep, error) {
	client := c.lease.worker.client
	var answer struct {
		Step savedStep `json:"step"`
	}
	ids := make(map[*draft]string)
	work := func(context.Context) error {
		body := appendField(appendField(c.lease.stepBody(""), "name", c.step), "timeout", c.limit)
		body = append(appendField(body, "digest", c.digest), `,"children":[`...)
		for index, child := range c.children {
			packed, err := child.pack(client.prefix + c.queues[index])
			if err != nil {
				return c.wrongChild(index, err)
			}
			if ids[child] = packed.id; index > 0 {
				body = append(body, ',')
			}
			body = append(body, packed.json...)
		}
		return c.lease.sendStep("call", append(body, "]}"...), &answer)
	}
	byQueue := map[string][]*draft{}
	for index, child := range c.children {
		byQueue[c.queues[index]] = append(byQueue[c.queues[index]], child)
	}
	for _, queue := range slices.Sorted(maps.Keys(byQueue)) {
		inner, own := work, byQueue[queue]
		work = func(context.Context) error {
			// Each queue's hooks get the handler's context, so that their spans are siblings.
			_, err := client.hooks.aroundAdd(ctx, queue, own, func(ctx context.Context) (added []Added, err error) {
				if err := inner(ctx); err != nil {
					return nil, err
				}
				for _, child := range own {
					added = append(added, Added{ID: ids[child], Place: Place{-1, -1}})
				}
				return added, nil
			})
			return err
		}
	}
	return &answer.Step, work(ctx)
}

// Signal stores the value for the job's [Delivery.WaitFor], also before the job waits. The same value again is no error.
//
// It fails with [ErrNotFound] for an unknown job. It fails with status 409 if the job has ended, its wait has timed out,
// or the signal has another value already.
func (q *Queue) Signal(ctx context.Context, job JobRef, name string, value any) error {
	ref, err := refOf(job)
	if err != nil {
		return err
	}
	if err := checkText("The name of a signal", name); err != nil {
		return err
	}
	text, err := encodeWithin("A signal", value, valueBytesMax)
	if err != nil {
		return err
	}
	body := map[string]any{"name": name, "value": string(text)}
	if ref.place == nil {
		body["id"] = ref.id
	} else {
		body["partition"], body["offset"] = ref.place.Partition, ref.place.Offset
	}
	r := sending(http.MethodPost, q.path("/jobs/signal"), body)
	r.hasLostAnswer = new(bool)
	err = q.call(ctx, r, nil)
	if *r.hasLostAnswer && err.hasCode(codeSignalRefused, codeNotFound) {
		err = errorOfKind(ErrUnavailable,
			"An answer was lost, so the job may have got the signal. Its repeat was refused: %s", err)
		err.MayHaveEffect = true
	}
	return err.orNil()
}

// Children lists the children of a call of an unfinished or dead job, and reads further pages on demand.
// The state is "accepted", "failed", "unfinished", or "" for all. An error ends the list.
func (q *Queue) Children(ctx context.Context, job JobRef, step, state string) iter.Seq2[*ChildInfo, error] {
	return func(yield func(*ChildInfo, error) bool) {
		ref, err := refOf(job)
		for skip := 0; err == nil; {
			var page struct {
				Total    int          `json:"total"`
				Children []*ChildInfo `json:"children"`
			}
			query := ref.query() + parameter("step", step) + parameter("state", state)
			path := q.path(fmt.Sprintf("/job/children?%s&limit=%d&skip=%d", query, pageRows, skip))
			if err = q.call(ctx, get(path), &page); err != nil {
				break
			}
			for _, child := range page.Children {
				if !yield(child, nil) {
					return
				}
			}
			if skip += len(page.Children); skip >= page.Total || len(page.Children) == 0 {
				return
			}
		}
		yield(nil, err)
	}
}
