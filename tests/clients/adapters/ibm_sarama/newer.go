// The additions of the newest sarama to ../sarama: transactions, commits, kinds of members, and calls of ClusterAdmin.
package main

import "github.com/IBM/sarama"

func init() {
	configureMember = func(config *sarama.Config, asked request) {
		config.Consumer.Offsets.AutoCommit.Enable = asked.Commit == "auto"
		config.Consumer.Group.InstanceId = asked.Static
		if asked.Strategy == "cooperative" {
			config.Consumer.Group.Rebalance.GroupStrategies = []sarama.BalanceStrategy{sarama.NewBalanceStrategyCooperativeSticky()}
		}
	}
	marksAlways = true
	operations["transact"] = transact
	operations["commit"] = func(request) answer {
		current.session.Load().(sarama.ConsumerGroupSession).Commit()
		return answer{}
	}
	byAdmin("topics", func(admin sarama.ClusterAdmin, _ request) answer {
		found := map[string]int32{}
		for name, one := range must(admin.ListTopics()) {
			found[name] = one.NumPartitions
		}
		return answer{"topics": found}
	})
	byAdmin("describe_cluster", func(admin sarama.ClusterAdmin, _ request) answer {
		found, controller, err := admin.DescribeCluster()
		check(err)
		ids := []int32{}
		for _, one := range found {
			ids = append(ids, one.ID())
		}
		return answer{"brokers": ids, "controller": controller}
	})
	byAdmin("delete_group", func(admin sarama.ClusterAdmin, asked request) answer {
		check(admin.DeleteConsumerGroup(asked.Group))
		return answer{}
	})
	byAdmin("delete_records", func(admin sarama.ClusterAdmin, asked request) answer {
		check(admin.DeleteRecords(asked.Topic, map[int32]int64{asked.Partition: asked.Before}))
		return answer{}
	})
}

func byAdmin(name string, action func(sarama.ClusterAdmin, request) answer) {
	operations[name] = func(asked request) answer {
		return administer(func(admin sarama.ClusterAdmin) answer { return action(admin, asked) })
	}
}

func transact(asked request) answer {
	config := producerConfig(request{Idempotent: true})
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Transaction.ID = asked.Transactional
	producer := must(sarama.NewSyncProducer(brokers, config))
	for _, one := range asked.Parts {
		check(producer.BeginTxn())
		for partition, value := range one.Values {
			_, _, err := producer.SendMessage(message(asked.Topic, outgoing{Value: []byte(value), Partition: int32(partition)}))
			check(err)
		}
		if one.Group != "" {
			check(producer.AddOffsetsToTxn(map[string][]*sarama.PartitionOffsetMetadata{asked.Topic: {{Offset: one.Offset}}}, one.Group))
		}
		switch one.End {
		case "commit":
			check(producer.CommitTxn())
		case "abort":
			check(producer.AbortTxn())
		}
	}
	return answer{}
}
