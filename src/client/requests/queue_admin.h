// Kontiki's own requests about queues. They go to the leaders of partitions, and block the command's thread.
#pragma once

#include "client/connection/routes.h"
#include "client/terminal/shared.h"
#include "kafka/messages/describe_share_records.h"
#include "kafka/messages/list_delayed.h"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace kontiki::client {

// False for Kafka, and for a cluster that still has older brokers.
Outcome<bool> has_queue_requests(Routes& routes);
// kRefused, with the remedy, if it has not.
Outcome<void> require_queue_requests(Routes& routes);

// Routes::insist() at the partition's leader, which is looked up anew after each failure.
Outcome<void> at_leader(Routes& routes, const TopicPartition& partition, const std::string& what,
                        const Routes::BrokerAttempt& attempt);

// Partitions whose leader does not answer, or refuses, have an error_code. `routes` has loaded the topics.
using ShareRecords = std::map<TopicPartition, kafka::DescribeShareRecordsResponse::Partition>;
ShareRecords describe_share_records(Routes& routes, const std::string& group,
                                    const std::set<TopicPartition>& partitions, std::int32_t ranges_max);

// The first unfinished offset of the group in those of `partitions` where it has begun. It waits for the answer of each leader.
// A record counts as unfinished until its dead letter is written.
// `routes` has loaded the topics, and has all topics after an election.
Outcome<std::map<TopicPartition, std::int64_t>> share_starts(Routes& routes, const std::string& group,
                                                             std::set<TopicPartition> partitions);

// Asks for one page, and moves `request` behind it.
Outcome<kafka::ListDelayedResponse> next_delayed_page(Routes& routes, kafka::ListDelayedRequest& request);

}  // namespace kontiki::client
