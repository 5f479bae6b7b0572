package main

import (
	"context"
	"log"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var member *kgo.Client // nil: none
var turn sync.Mutex    // an operation runs between two polls

func join(asked request) answer {
	notes := func(isHeld bool) func(context.Context, *kgo.Client, map[string][]int32) {
		return func(ctx context.Context, client *kgo.Client, changed map[string][]int32) {
			if !isHeld && asked.Commit == "auto" { // as the default callback does
				report(client.CommitUncommittedOffsets(ctx))
			}
			hold(isHeld, changed[asked.Topic]...)
		}
	}
	options := []kgo.Opt{kgo.ConsumerGroup(asked.Group), kgo.ConsumeTopics(asked.Topic),
		kgo.SessionTimeout(time.Duration(asked.SessionMs) * time.Millisecond), kgo.HeartbeatInterval(500 * time.Millisecond),
		kgo.OnPartitionsAssigned(notes(true)), kgo.OnPartitionsRevoked(notes(false)), kgo.OnPartitionsLost(notes(false))}
	if asked.Strategy == "broker" {
		options = append(options, kgo.ServerSideBalancer())
	} else if asked.Strategy != "cooperative" {
		options = append(options, kgo.Balancers(kgo.RangeBalancer()))
	}
	if asked.Static != "" {
		options = append(options, kgo.InstanceID(asked.Static))
	}
	if asked.Reset == "latest" {
		options = append(options, kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
	}
	if asked.Commit != "auto" {
		options = append(options, kgo.DisableAutoCommit())
	}
	member = newClient(options...)
	go func() {
		for poll(asked.Commit == "sync") {
			time.Sleep(20 * time.Millisecond)
		}
	}()
	return answer{}
}

// report logs an error that a later poll or commit repairs.
func report(err error) {
	if err != nil {
		log.Println("member:", err)
	}
}

// poll returns false once the member has left.
func poll(commits bool) bool {
	turn.Lock()
	defer turn.Unlock()
	if member == nil {
		return false
	}
	fetches := member.PollFetches(nil) // does not wait
	report(fetches.Err())
	records := [][]any{}
	for _, one := range fetches.Records() {
		records = append(records, []any{one.Partition, one.Offset, string(one.Value)})
	}
	if len(records) > 0 {
		emit(answer{"event": "records", "records": records})
		if commits {
			report(member.CommitUncommittedOffsets(forever))
		}
	}
	return true
}

func commit(asked request) answer {
	turn.Lock()
	defer turn.Unlock()
	if asked.Mode != "async" {
		check(member.CommitUncommittedOffsets(forever))
		return answer{}
	}
	outcome := make(chan error, 1)
	member.CommitOffsets(forever, member.UncommittedOffsets(),
		func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, _ *kmsg.OffsetCommitResponse, err error) {
			outcome <- err
		})
	check(<-outcome)
	return answer{}
}

func seek(asked request) answer {
	turn.Lock()
	defer turn.Unlock()
	member.SetOffsets(map[string]map[int32]kgo.EpochOffset{asked.Topic: {asked.Partition: {Epoch: -1, Offset: asked.Offset}}})
	return answer{}
}

func leave(request) answer {
	turn.Lock()
	defer turn.Unlock()
	if member != nil {
		member.Close()
		member = nil
	}
	return answer{}
}
