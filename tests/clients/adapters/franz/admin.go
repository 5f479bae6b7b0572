package main

import (
	"encoding/json"

	"github.com/twmb/franz-go/pkg/kadm"
)

func init() {
	for _, name := range []string{"offset", "create_topic", "delete_topic", "topics", "create_partitions", "describe_configs",
		"alter_configs", "describe_cluster", "list_groups", "describe_group", "delete_group", "group_offsets",
		"alter_group_offsets", "delete_records"} {
		operations[name] = administer
	}
}

func administer(asked request) answer {
	admin := kadm.NewClient(newClient())
	defer admin.Close()
	var offsets kadm.Offsets
	switch asked.Op {
	case "offset": // Kafka's numbers for the ends pass as times
		found := must(admin.ListOffsetsAfterMilli(forever, asked.At.number, asked.Topic))
		check(found.Error())
		return answer{"offset": found[asked.Topic][asked.Partition].Offset}
	case "create_topic":
		var count int32
		check(json.Unmarshal(asked.Partitions, &count))
		must(admin.CreateTopic(forever, count, asked.Replication, asked.Configs, asked.Topic))
	case "delete_topic":
		must(admin.DeleteTopic(forever, asked.Topic))
	case "topics":
		found := answer{}
		for name, one := range must(admin.ListTopics(forever)) {
			found[name] = len(one.Partitions)
		}
		return answer{"topics": found}
	case "create_partitions":
		check(must(admin.UpdatePartitions(forever, asked.Count, asked.Topic)).Error())
	case "describe_configs":
		found := answer{}
		for _, one := range must(admin.DescribeTopicConfigs(forever, asked.Topic))[0].Configs {
			found[one.Key] = one.Value
		}
		return answer{"configs": found}
	case "alter_configs":
		for name, value := range asked.Configs {
			check(must(admin.AlterTopicConfigs(forever, []kadm.AlterConfig{{Name: name, Value: value}}, asked.Topic))[0].Err)
		}
	case "describe_cluster":
		found := must(admin.BrokerMetadata(forever))
		return answer{"brokers": found.Brokers.NodeIDs(), "controller": found.Controller}
	case "list_groups":
		return answer{"groups": append([]string{}, must(admin.ListGroups(forever)).Groups()...)}
	case "describe_group":
		found := must(admin.DescribeGroups(forever, asked.Group))[asked.Group]
		return answer{"state": found.State, "members": len(found.Members)}
	case "delete_group":
		must(admin.DeleteGroup(forever, asked.Group))
	case "group_offsets":
		found := []int64{}
		for _, one := range must(admin.FetchOffsets(forever, asked.Group)).Sorted() {
			found = append(found, one.At)
		}
		return answer{"offsets": found}
	case "alter_group_offsets":
		for partition, offset := range asked.Offsets {
			offsets.AddOffset(asked.Topic, int32(partition), offset, -1)
		}
		check(admin.CommitAllOffsets(forever, asked.Group, offsets))
	case "delete_records":
		offsets.AddOffset(asked.Topic, asked.Partition, asked.Before, -1)
		check(must(admin.DeleteRecords(forever, offsets)).Error())
	}
	return answer{}
}
