package main

import (
	"context"
	"log"
	"sync/atomic"
	"time"

	"github.com/Shopify/sarama"
)

// member of a group: what sarama calls when it has partitions, loses them, and reads them.
type member struct {
	topic   string
	marks   bool
	session atomic.Value
	stop    func()
	stopped chan bool
}

var current *member

// configureMember sets what only newer versions of sarama have.
var configureMember = func(*sarama.Config, request) {}

// marksAlways is for versions that can mark a message without committing it.
var marksAlways bool

func (one *member) Setup(session sarama.ConsumerGroupSession) error {
	one.session.Store(session)
	return nil
}

func (one *member) Cleanup(sarama.ConsumerGroupSession) error {
	return nil
}

func (one *member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	hold(true, claim.Partition())
	defer hold(false, claim.Partition())
	for each := range claim.Messages() {
		if one.marks {
			session.MarkMessage(each, "")
		}
		emit(answer{"event": "records", "records": [][]any{{each.Partition, each.Offset, string(each.Value)}}})
	}
	return nil
}

// consume joins again and again: a session ends with each rebalance, and with the coordinator.
func (one *member) consume(running context.Context, client sarama.Client, name string) {
	group := must(sarama.NewConsumerGroupFromClient(name, client))
	for running.Err() == nil {
		if err := group.Consume(running, []string{one.topic}, one); err != nil {
			log.Println("consumer:", err)
			if err := client.RefreshCoordinator(name); err != nil { // sarama would ask the dead one until it is back
				log.Println("coordinator:", err)
			}
		}
	}
	if err := group.Close(); err != nil {
		log.Println("leaving:", err)
	}
	one.stopped <- true
}

func join(asked request) answer {
	config := newConfig()
	config.Consumer.Group.Heartbeat.Interval = 500 * time.Millisecond
	config.Consumer.Group.Rebalance.Timeout = 10 * time.Second
	config.Consumer.Group.Session.Timeout = time.Duration(asked.SessionMs) * time.Millisecond
	if asked.Reset != "latest" {
		config.Consumer.Offsets.Initial = sarama.OffsetOldest
	}
	configureMember(config, asked)
	client := must(sarama.NewClient(brokers, config))
	running, stop := context.WithCancel(context.Background())
	current = &member{topic: asked.Topic, marks: asked.Commit == "auto" || marksAlways, stop: stop, stopped: make(chan bool)}
	go current.consume(running, client, asked.Group)
	return answer{}
}

func leave(request) answer {
	if current != nil {
		current.stop()
		<-current.stopped
		current = nil
	}
	return answer{}
}
