package main

import (
	"log"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var byHand = kgo.RecordPartitioner(kgo.ManualPartitioner())

var codecs = map[string]kgo.CompressionCodec{
	"gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}

func newProducer(asked request, options ...kgo.Opt) *kgo.Client {
	if !asked.Idempotent {
		options = append(options, kgo.DisableIdempotentWrite())
	}
	return newClient(append(options, kgo.DefaultProduceTopic(asked.Topic), kgo.ProducerBatchMaxBytes(2_000_000),
		kgo.ProducerBatchCompression(codecs[asked.Codec]))...)
}

func produce(asked request) answer {
	client := newProducer(asked, byHand)
	defer client.Close()
	records := []*kgo.Record{}
	for _, one := range asked.Records {
		made := &kgo.Record{Key: one.Key, Value: one.Value, Partition: one.Partition}
		if one.Timestamp != 0 {
			made.Timestamp = time.UnixMilli(one.Timestamp)
		}
		for _, each := range one.Headers {
			made.Headers = append(made.Headers, kgo.RecordHeader{Key: string(each.Key), Value: each.Value})
		}
		records = append(records, made)
	}
	check(client.ProduceSync(forever, records...).FirstErr())
	places := [][]any{}
	for _, one := range records {
		places = append(places, []any{one.Partition, one.Offset})
	}
	return answer{"places": places}
}

func stream(asked request) answer {
	client := newProducer(asked)
	defer client.Close()
	acknowledged, failed := []int{}, []int{}
	pace := time.Tick(time.Second / time.Duration(asked.PerSecond))
	for number := range asked.Count {
		<-pace
		client.Produce(forever, kgo.KeyStringRecord(strconv.Itoa(number%97), strconv.Itoa(number)), func(_ *kgo.Record, err error) {
			if err == nil {
				acknowledged = append(acknowledged, number)
			} else {
				log.Printf("message %v: %v", number, err)
				failed = append(failed, number)
			}
		})
	}
	check(client.Flush(forever))
	return answer{"acknowledged": acknowledged, "failed": failed}
}

func writePart(client *kgo.Client, topic string, one part) {
	for partition, value := range one.Values {
		check(client.ProduceSync(forever, &kgo.Record{Topic: topic, Partition: int32(partition), Value: []byte(value)}).FirstErr())
	}
}

func transact(asked request) answer {
	if asked.Parts[0].Group != "" {
		return transactInGroup(asked)
	}
	client := newClient(byHand, kgo.TransactionalID(asked.Transactional))
	for _, one := range asked.Parts {
		check(client.BeginTransaction())
		writePart(client, asked.Topic, one)
		if one.End != "leave" {
			check(client.EndTransaction(forever, one.End == "commit"))
		}
	}
	return answer{}
}

// franz-go commits only the offsets that a member has polled.
func transactInGroup(asked request) answer {
	session := must(kgo.NewGroupTransactSession(kgo.SeedBrokers(brokers...), byHand, kgo.TransactionalID(asked.Transactional),
		kgo.ConsumerGroup(asked.Parts[0].Group), kgo.ConsumeTopics(asked.Topic)))
	defer session.Close()
	for _, one := range asked.Parts {
		for next := int64(0); next < one.Offset; {
			fetches := session.PollRecords(forever, 1)
			check(fetches.Err())
			fetches.EachRecord(func(each *kgo.Record) { next = each.Offset + 1 })
		}
		check(session.Begin())
		writePart(session.Client(), asked.Topic, one)
		must(session.End(forever, one.End == "commit"))
	}
	return answer{}
}

func read(asked request) answer {
	start := kgo.NewOffset().At(asked.Start.number)
	if asked.Start.isTime {
		start = kgo.NewOffset().AfterMilli(asked.Start.number)
	}
	client := newClient(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{asked.Topic: {asked.Partition: start}}))
	defer client.Close()
	records := [][]any{}
	for len(records) < asked.Count {
		fetches := client.PollRecords(forever, asked.Count-len(records))
		check(fetches.Err())
		for _, one := range fetches.Records() {
			headers := [][]any{}
			for _, each := range one.Headers {
				headers = append(headers, []any{each.Key, each.Value})
			}
			records = append(records, []any{one.Partition, one.Offset, one.Key, one.Value, headers, one.Timestamp.UnixMilli()})
		}
	}
	return answer{"records": records}
}
