// The checks that all routes of the REST Proxy share, and the names in their requests. The lists cover what Confluent's
// REST Proxy and Strimzi's bridge define, the other routes of this API, and the settings of Kafka's consumers.
#pragma once

#include "gateway/calls/names.h"
#include "gateway/calls/routes.h"

namespace kontiki::gateway {

// The route checks its query, and the cluster's id in a path of v3, before its handler runs.
void add_proxy_route(Routes& routes, Route route, const Names& parameters = {});

inline constexpr Names kProduceParameters{
    .obeyed = "delay",
    .refused = "partition partition_id key headers timestamp timestamp_ms delay_ms ttl unique_id",
    .harmless = "async"};
// The REST Proxy, too, ignores a schema unless the Content-Type names a format that has one.
inline constexpr Names kV2BodyNames{
    .obeyed = "records",
    .refused =
        "partition partition_id key value headers timestamp timestamp_ms delay ttl unique_id transactional_id",
    .harmless = "key_schema key_schema_id value_schema value_schema_id"};
inline constexpr Names kV2RecordNames{
    .obeyed = "key value partition timestamp headers unique_id",
    .refused = "partition_id timestamp_ms partition_key key_base64 value_base64 delay delay_ms ttl",
    .harmless = "topic offset",
    .content = "value"};
inline constexpr Names kV2HeaderNames{.obeyed = "key value", .content = "value"};
inline constexpr Names kV3RecordNames{
    .obeyed = "key value partition_id timestamp headers",
    .refused =
        "partition timestamp_ms partition_key key_base64 value_base64 records delay delay_ms ttl unique_id",
    .harmless = "cluster_id topic_name offset",
    .content = "value"};
inline constexpr Names kV3DataNames{
    .obeyed = "type data",
    .refused = "schema schema_id schema_version subject subject_name_strategy",
    .harmless = "size",
    .content = "data"};
inline constexpr Names kV3NameAndValueNames{.obeyed = "name value", .content = "value"};

inline constexpr Names kV3TopicNames{
    .obeyed = "topic_name partitions_count replication_factor replicas_assignments configs validate_only",
    .refused = "partitions num_partitions replicas settings"};
inline constexpr Names kV3TopicParameters{.refused =
                                              "partitions partitions_count replication_factor configs"};

inline constexpr Names kConsumerNames{
    .obeyed =
        "format auto.offset.reset auto.commit.enable enable.auto.commit auto.commit.interval.ms isolation.level "
        "max.poll.records consumer.request.timeout.ms requestWaitMs group.id",
    .refused =
        "auto.commit enable.auto.offset.store offset.reset from.beginning from offset key.format value.format",
    .harmless = "id name fetch.min.bytes responseMinBytes"};
inline constexpr Names kConsumerParameters{
    .refused = "format auto.offset.reset auto.commit.enable enable.auto.commit isolation.level"};
inline constexpr Names kSubscriptionNames{
    .obeyed = "topics topic_pattern",
    .refused = "pattern partition partitions offset offsets auto.offset.reset"};
inline constexpr Names kPartitionsNames{.obeyed = "partitions", .refused = "offsets timestamps"};
inline constexpr Names kPartitionNames{.obeyed = "topic partition", .refused = "offset timestamp"};
// For requests to which a partition's offset makes no difference.
inline constexpr Names kAnyOffsetPartitionNames{.obeyed = "topic partition", .harmless = "offset metadata"};
inline constexpr Names kCommitNames{
    .obeyed = "offsets", .refused = "topic partition partitions", .content = "offsets"};
inline constexpr Names kOffsetNames{.obeyed = "topic partition offset metadata", .harmless = "key value"};
inline constexpr Names kSeekNames{.obeyed = "offsets timestamps"};
inline constexpr Names kTimeNames{
    .obeyed = "topic partition timestamp", .refused = "offset", .harmless = "metadata"};
inline constexpr Names kPositionParameters{.refused = "topic partition offset", .harmless = "async"};
inline constexpr Names kPollParameters{
    .obeyed = "timeout max_bytes",
    .refused = "topic partition offset from until max max_records max.poll.records limit count"};

}  // namespace kontiki::gateway
