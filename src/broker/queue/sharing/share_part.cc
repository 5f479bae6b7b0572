#include "broker/queue/sharing/share_part.h"

#include "broker/replicas/partition_host.h"
#include "broker/shard/live_settings.h"
#include "broker/shard/shard_context.h"
#include "metadata/levels.h"

#include <algorithm>
#include <limits>

namespace kontiki::broker {

std::int64_t SharePart::now_ms() const {
  return shard_.clock().monotonic_us() / 1000;
}

metadata::GroupSettings SharePart::settings_of(const std::string& group) const {
  metadata::GroupSettings settings =
      in_topic(group_settings(shard_.cluster(), group, shard_.options()), host_.queue_settings());
  settings.has_children = has_children(group);
  if (awaits_results(group)) settings.is_paused = true;
  if (log_.has_waiting_deletion()) settings.is_paused = true;
  if (!host_.is_copy()) return settings;
  settings.is_paused = true;
  settings.start = metadata::GroupStart::kEarliest;  // until the source's state has come
  return settings;
}

share::Settings SharePart::rules_of(const metadata::GroupSettings& settings) {
  // The back-off varies by up to 20 % either way, but the fixed one of a queue is exact.
  const bool is_queue = host_.queue_settings().rules.has_value();
  const bool is_exact =
      settings.backoff_ms == 0 || (is_queue && settings.backoff_ms == settings.backoff_max_ms);
  const std::int64_t percent = is_exact ? 100 : 80 + static_cast<std::int64_t>(shard_.prng().below(41));
  return {.record_lock_duration_ms = settings.record_lock_duration_ms,
          .delivery_count_limit = settings.delivery_count_limit == metadata::kUnlimitedTries
                                      ? std::numeric_limits<std::int32_t>::max()
                                      : settings.delivery_count_limit,
          .partition_max_record_locks = settings.partition_max_record_locks,
          .renew_acknowledge_enable = settings.renew_acknowledge_enable,
          // A group that reads its own dead letters would make a letter of each letter.
          .has_dead_letters =
              !settings.dead_letter_topic.empty() && settings.dead_letter_topic != host_.name().topic,
          .backoff_ms = static_cast<std::int32_t>((settings.backoff_ms * percent + 99) / 100),
          .backoff_max_ms = settings.backoff_max_ms,
          .backoff_doubles = settings.backoff_doubles,
          .backoff_reaches_max = is_queue,
          .own_tries = !log_.own_tries().is_empty() && grants_own_tries() ? &log_.own_tries() : nullptr,
          .children = settings.has_children ? &host_.partition().children().open_offsets() : nullptr,
          .children_ms = settings.has_children ? std::max<std::int64_t>(shard_.dating_ms(), 1) : 0};
}

bool SharePart::grants_own_tries() const {
  const auto& rules = host_.queue_settings().rules;
  return rules && rules->tries > 1 && shard_.cluster().level() >= metadata::kLevelOfOwnTries;
}

bool SharePart::keeps_results(const std::string& group) const {
  return host_.queue_settings().keeps_results() && group == host_.name().topic;
}

bool SharePart::has_children(const std::string& group) const {
  const partition::Children& children = host_.partition().children();
  return !children.open().empty() && group == children.group();
}

bool SharePart::is_early_take(const std::string& group, const Taker& taker) const {
  return keeps_results(group) && taker.expects_no_results;
}

bool SharePart::awaits_results(const std::string& group) const {
  constexpr std::size_t kPausingBytes = 4u << 20;
  const share::Window* window = keeps_results(group) || has_children(group) ? log_.window(group) : nullptr;
  return window != nullptr && window->result_bytes() >= kPausingBytes;
}

Offset SharePart::end_for(const metadata::GroupSettings& settings) const {
  const partition::Partition& partition = host_.partition();
  return settings.reads_committed ? partition.last_stable_offset() : partition.high_watermark();
}

}  // namespace kontiki::broker
