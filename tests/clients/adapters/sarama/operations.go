// sarama. The newest sarama is built from these files too, with ../ibm_sarama.
package main

import (
	"log"
	"os"

	"github.com/Shopify/sarama"
)

var operations = map[string]func(request) answer{
	"produce": produce, "stream": stream, "read": read, "offset": offset,
	"join": join, "leave": leave,
	"create_topic": createTopic, "delete_topic": deleteTopic, "topics": topics, "create_partitions": createPartitions,
	"describe_configs": describeConfigs, "alter_configs": alterConfigs, "describe_cluster": describeCluster,
	"list_groups": listGroups, "describe_group": describeGroup, "delete_group": deleteGroup,
	"group_offsets": groupOffsets, "alter_group_offsets": alterGroupOffsets, "delete_records": deleteRecords,
}

func init() {
	sarama.Logger = log.New(os.Stderr, "sarama: ", log.Ltime|log.Lmicroseconds)
}
