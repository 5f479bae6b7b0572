#include "broker/replicas/partition_host.h"

#include "broker/replicas/queue_events.h"
#include "broker/replicas/replicas.h"
#include "broker/replicas/state_budget.h"
#include "broker/replicas/tier_events.h"
#include "broker/replicas/usable_state.h"
#include "broker/shard/shard_context.h"
#include "partition/forgotten_aborts.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

partition::PartitionConfig config_of(const metadata::TopicSettings& settings, const BrokerLimits& limits) {
  partition::PartitionConfig config;
  config.max_message_bytes = static_cast<std::uint32_t>(settings.max_message_bytes);
  config.timestamp_type = settings.log_append_time ? partition::TimestampType::kLogAppendTime
                                                   : partition::TimestampType::kCreateTime;
  config.message_timestamp_after_max_ms = settings.message_timestamp_after_max_ms;
  config.message_timestamp_before_max_ms = settings.message_timestamp_before_max_ms;
  config.is_tiered = settings.is_tiered;
  config.producer_id_expiration_ms = limits.producer_id_expiration_ms;
  return config;
}

// As for multiraft::Replica.
static_assert(sizeof(PartitionHost) <= 640, "what few partitions need belongs into a Lazy");

}  // namespace

PartitionHost::PartitionHost(ShardContext& shard, LogId log_id, TopicPartition name,
                             const metadata::TopicSettings& settings)
    : PartitionContext(shard, log_id, std::move(name), config_of(settings, shard.options().limits)),
      checks_(intake::CheckList::of(settings)) {
  // A start may apply entries before set_settings().
  retention_.set_keep(settings);
}

PartitionHost::~PartitionHost() = default;

void PartitionHost::post(env::Task task) {
  shard_.executor().post(while_here(std::move(task)));
}

void PartitionHost::after(std::int64_t delay_us, env::Task task) {
  shard_.deadlines().after(delay_us, while_here(std::move(task)));
}

env::Task PartitionHost::while_here(env::Task task) {
  return [&shard = shard_, id = id_, host = this, task = std::move(task)]() mutable {
    if (shard.host(id) == host) task();
  };
}

void PartitionHost::set_settings(const metadata::TopicSettings& settings) {
  partition_.set_config(config_of(settings, shard_.options().limits));
  checks_ = intake::CheckList::of(settings);
  follow_copy_role();
  set_queue_settings(settings.queue);
  retention_.set_settings(settings);
  if (partition_.is_tiered()) shard_.tier_events().applied(*this, {});
}

void PartitionHost::gone(kafka::ErrorCode why) {
  led_term_ = Term();
  shard_.queue_events().lead_ended(*this);
  partition_.step_down();
  fail_all(why);
  wake();
  shard_.queue_events().gone(*this);
  shard_.state_budget().count(id_, {});
  replica_ = nullptr;
}

void PartitionHost::upkeep(std::int64_t steady_ms) {
  order_.expire(order_now());
  retention_.upkeep();
  skip_.upkeep();
  produce_queue_.upkeep();
  if (rare_->is_empty()) rare_.reset();
  reader_.upkeep();
  shard_.state_budget().count(id_, StateBytes::of(partition_));  // retention and compaction change it, too
  shard_.replicas().recent_batches().clear();
  shard_.queue_events().upkeep(*this);
  forget_expired_ids();
  forget_ended_batches();
  // Once it was asked for, a command is due again only a whole period later.
  if (partition_.can_produce() && (!serves() || replica_->is_busy())) return;
  const auto command = partition_.due_command(steady_ms);
  if (!command) return;
  const multiraft::Proposal proposal{.kind = EntryKind::kCommand, .payload = *command};
  // Refused while the lead is handed over: the next leader proposes one.
  (void)replica_->propose({&proposal, 1});
}

// ---- the log --------------------------------------------------------------------------------------------

void PartitionHost::apply(std::span<const Entry> entries) {
  const Offset before = partition_.high_watermark();
  const Offset start = log_start();
  const bool could_produce = partition_.can_produce();
  QueueEvents& queues = shard_.queue_events();
  const bool was_copy = is_copy();
  bool has_released = false;
  partition::RecentEnds* const ends = retention_.ends_to_note();
  partition::TryLog* const tries = ends == nullptr ? nullptr : &rare_.edit().tries;
  if (tries != nullptr) tries->prepare(name().topic, shard_.dating_ms());
  const StateBytes state_before = StateBytes::of(partition_);
  for (const Entry& entry : entries) {
    const std::size_t groups = partition_.share_groups().windows().size();
    partition_.apply(entry, ends, tries);
    if (partition_.share_groups().windows().size() != groups) queues.groups_changed(*this);
    has_released |= queues.applied(*this, entry.header);
    settle(entry.header);
    settle_repeats();
    settle_commands(entry.header);
  }
  if (!partition_.can_produce() && skip_.may_be_due() && skip_.advance()) {
    partition_.become_leader(led_term_);
    skip_.answer(kafka::ErrorCode::kNone);
  }
  if (const StateBytes state = StateBytes::of(partition_); state != state_before)
    shard_.state_budget().count(id_, state);
  if (partition_.is_tiered()) shard_.tier_events().applied(*this, entries);
  if (was_copy) {
    has_released |= !is_copy();
    promote_in(0);
  }
  if (partition_.can_produce() && (!could_produce || was_copy != is_copy())) queues.began_to_serve(*this);
  queues.changed(*this);
  const bool changes = partition_.high_watermark() != before || log_start() != start || has_released;
  if (changes || partition_.can_produce() != could_produce) wake();
  produce_queue_.drain_later();
}

void PartitionHost::role_changed(const raft::RoleChange& change) {
  const bool leads_now = change.role == raft::Role::kLeader;
  if (leads_now && led_term_ == change.term) return;
  led_term_ = Term();
  reader_.role_changed();
  if (Rare* rare = rare_.find()) rare->plain_from = share::kOffsetMax;
  order_.role_changed(leads_now, shard_.clock().monotonic_us());
  shard_.queue_events().lead_ended(*this);
  partition_.step_down();
  fail_all(kafka::ErrorCode::kNotLeaderOrFollower);
  if (leads_now) {
    led_term_ = change.term;
    if (!skip_.may_be_due()) partition_.become_leader(change.term);
  }
  wake();
}

void PartitionHost::skip_to(Offset end, CommandDone done) {
  CHECK(serves() && end > partition_.log_end_offset(), "only a leader skips, and only forward");
  shard_.queue_events().lead_ended(*this);
  partition_.step_down();
  fail_all(kafka::ErrorCode::kNotLeaderOrFollower);
  if (Rare* rare = rare_.find()) rare->plain_from = share::kOffsetMax;
  skip_.request(end, std::move(done));
}

Slice PartitionHost::snapshot() const {
  // A nearly full disk needs a small snapshot before it can delete segments.
  const bool saves_tries = replica_ == nullptr || !replica_->is_short_of_room();
  return partition_.snapshot(&retention_.ends(), saves_tries ? &tries() : nullptr);
}

bool PartitionHost::can_restore(const Slice& snapshot) const {
  return is_usable(partition::Partition(partition_.config()).restore(snapshot.bytes()), state_name());
}

bool PartitionHost::restore(const Slice& snapshot) {
  partition::RecentEnds ends;
  partition::TryLog saved_tries;
  if (!is_usable(partition_.restore(snapshot.bytes(), &ends, &saved_tries), state_name())) return false;
  retention_.restore(std::move(ends));
  if (!saved_tries.is_empty() || !tries().is_empty()) rare_.edit().tries = std::move(saved_tries);
  shard_.state_budget().count(id_, StateBytes::of(partition_));
  shard_.queue_events().groups_changed(*this);
  led_term_ = Term();  // restoring steps down
  shard_.queue_events().lead_ended(*this);
  fail_all(kafka::ErrorCode::kNotLeaderOrFollower);
  wake();
  return true;
}

void PartitionHost::log_start_moved(const LogStart& start) {
  partition_.log_start_moved(start);
  shard_.queue_events().log_start_moved(*this);
  wake();
}

void PartitionHost::awaits_expiry() {
  shard_.ask_to_expire(*this);
}

// The other replica may be less compacted, and have the aborted records that this state has forgotten.
bool PartitionHost::log_discarded() {
  if (partition::aborts_forgotten_below(partition_.transactions()) <= partition_.deleted_below())
    return false;
  partition_.log_start_moved({});
  return restore(partition::Partition(partition_.config()).snapshot());
}

ShareHost* PartitionHost::share() {
  return shard_.queue_events().share(*this);
}

ShareHost* PartitionHost::share_if_any() {
  return shard_.queue_events().share_if_any(*this);
}

const metadata::GroupSubscriptions& PartitionHost::subscriptions() const {
  const auto ref = shard_.cluster().partition(id_);
  return shard_.cluster().subscriptions_of(ref ? ref->topic->id : TopicId());
}

std::int64_t PartitionHost::share_lock_ms() const {
  std::int64_t longest_ms = 0;
  for (const auto& [group, window] : partition_.share_groups().windows())
    if (window.acquired_records() > 0)
      for (const auto& [first, range] : window.ranges())
        if (range.state == share::State::kAcquired) longest_ms = std::max(longest_ms, range.lock_ms);
  return longest_ms;
}

std::optional<PartitionHost::ShareProgress> PartitionHost::share_progress(std::string_view group) const {
  const share::Window* window = partition_.share_groups().find(group);
  if (window == nullptr) return std::nullopt;
  ShareProgress progress{.start = share_start(group)};
  const Offset end = partition_.high_watermark();
  // Retention may have moved the start past some that are unfinished.
  const std::int64_t gone = window->unfinished_in(window->start(), progress.start);
  const std::int64_t in_gaps = partition_.untouched_in_gaps(*window, progress.start, end);
  progress.lag =
      std::max<std::int64_t>(end - window->start() - window->finished_records() - gone - in_gaps, 0);
  return progress;
}

}  // namespace kontiki::broker
