// The state of a cluster that no Fetch carries, as a backup and a mirror read it. Arguments outlive the Tasks.
#pragma once

#include "kafka/messages/list_delayed.h"
#include "kafka_client/groups.h"
#include "kafka_client/mirrors/copied_settings.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {

bool is_internal_at_any_cluster(std::string_view topic);  // at Kontiki or at Kafka
// The group of a queue, or the one that keeps the position of redrives. A coordinator need not know it.
std::string own_share_group(const std::string& topic, const SettingValues& settings);

// Without offsets. It waits until all coordinators have a leader.
Task<std::vector<Group>> list_every_group(Client& client);

// The next three need Kontiki's own requests.
// Asks for one page, and moves `request` behind it.
Task<kafka::ListDelayedResponse> next_delayed_page(Client& client, kafka::ListDelayedRequest& request);
// The leader has scheduled the records below this offset, and all from there on wait.
Task<std::int64_t> scheduled_end_of(Client& client, const TopicPartition& partition);
using DueTimes = std::vector<std::pair<std::int64_t, std::int64_t>>;  // offset and time, by offset
// The scheduled records that are neither delivered nor cancelled.
Task<DueTimes> list_due_times(Client& client, const TopicPartition& partition);

}  // namespace kontiki::kafka_client
