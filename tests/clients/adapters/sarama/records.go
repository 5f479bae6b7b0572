package main

import (
	"errors"
	"log"
	"strconv"
	"sync"
	"time"

	"github.com/Shopify/sarama"
)

var codecs = map[string]sarama.CompressionCodec{
	"": sarama.CompressionNone, "none": sarama.CompressionNone, "gzip": sarama.CompressionGZIP,
	"snappy": sarama.CompressionSnappy, "lz4": sarama.CompressionLZ4, "zstd": sarama.CompressionZSTD,
}

// message leaves out what is null: an Encoder of nothing is an empty value.
func message(topic string, one outgoing) *sarama.ProducerMessage {
	made := &sarama.ProducerMessage{Topic: topic, Partition: one.Partition}
	if one.Key != nil {
		made.Key = sarama.ByteEncoder(one.Key)
	}
	if one.Value != nil {
		made.Value = sarama.ByteEncoder(one.Value)
	}
	if one.Timestamp != 0 {
		made.Timestamp = time.UnixMilli(one.Timestamp)
	}
	for _, each := range one.Headers {
		made.Headers = append(made.Headers, sarama.RecordHeader(each))
	}
	return made
}

func producerConfig(asked request) *sarama.Config {
	config := newConfig()
	config.Producer.Compression = codecs[asked.Codec]
	if asked.Idempotent {
		config.Producer.Idempotent = true
		config.Net.MaxOpenRequests = 1
	}
	return config
}

func produce(asked request) answer {
	config := producerConfig(asked)
	config.Producer.Partitioner = sarama.NewManualPartitioner
	producer := must(sarama.NewSyncProducer(brokers, config))
	defer producer.Close()
	messages := []*sarama.ProducerMessage{}
	for _, one := range asked.Records {
		messages = append(messages, message(asked.Topic, one))
	}
	if err := producer.SendMessages(messages); err != nil {
		panic(err.(sarama.ProducerErrors)[0])
	}
	places := [][2]int64{}
	for _, one := range messages {
		places = append(places, [2]int64{int64(one.Partition), one.Offset})
	}
	return answer{"places": places}
}

func stream(asked request) answer {
	producer := must(sarama.NewAsyncProducer(brokers, producerConfig(asked)))
	acknowledged, failed := []int{}, []int{}
	var collecting sync.WaitGroup
	collecting.Go(func() {
		for one := range producer.Successes() {
			acknowledged = append(acknowledged, one.Metadata.(int))
		}
	})
	collecting.Go(func() {
		for one := range producer.Errors() {
			log.Printf("message %v: %v", one.Msg.Metadata, one.Err)
			failed = append(failed, one.Msg.Metadata.(int))
		}
	})
	pace := time.NewTicker(time.Second / time.Duration(asked.PerSecond))
	defer pace.Stop()
	for number := 0; number < asked.Count; number++ {
		<-pace.C
		one := message(asked.Topic, outgoing{Key: []byte(strconv.Itoa(number % 97)), Value: []byte(strconv.Itoa(number))})
		one.Metadata = number
		producer.Input() <- one
	}
	producer.AsyncClose()
	collecting.Wait()
	return answer{"acknowledged": acknowledged, "failed": failed}
}

func read(asked request) answer {
	client := must(sarama.NewClient(brokers, newConfig()))
	defer client.Close()
	start := asked.Start.number
	if asked.Start.isTime {
		start = must(client.GetOffset(asked.Topic, asked.Partition, start))
	}
	consumer := must(sarama.NewConsumerFromClient(client))
	defer consumer.Close()
	partition := must(consumer.ConsumePartition(asked.Topic, asked.Partition, start))
	defer partition.Close()
	records := [][]any{}
	for late := time.After(patience); len(records) < asked.Count; {
		select {
		case one := <-partition.Messages():
			headers := [][]any{}
			for _, each := range one.Headers {
				headers = append(headers, []any{string(each.Key), each.Value})
			}
			records = append(records, []any{
				one.Partition, one.Offset, one.Key, one.Value, headers, one.Timestamp.UnixMilli()})
		case <-late:
			panic(errors.New("reading took longer than " + patience.String()))
		}
	}
	return answer{"records": records}
}

func offset(asked request) answer {
	client := must(sarama.NewClient(brokers, newConfig()))
	defer client.Close()
	return answer{"offset": must(client.GetOffset(asked.Topic, asked.Partition, asked.At.number))}
}
