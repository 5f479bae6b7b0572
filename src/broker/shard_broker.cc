#include "broker/shard_broker.h"

#include "base/limits.h"
#include "broker/api/queues/share_run.h"
#include "broker/api/records/fetch_run.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/compacted_call.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/entry_copies_call.h"
#include "broker/cluster/expiry_calls.h"
#include "broker/cluster/links/link_watch.h"
#include "broker/cluster/log_start_call.h"
#include "broker/cluster/orphaned_transactions.h"
#include "broker/cluster/participants.h"
#include "broker/cluster/placement/elections.h"
#include "broker/cluster/recovered_files.h"
#include "broker/replicas/coordinator_host.h"
#include "broker/replicas/partition_host.h"
#include "metadata/recovery.h"
#include "metadata/schemas/registry.h"
#include "multiraft/repair/entry_fetcher.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kProducerIdsTimeoutUs = 5'000'000;

}  // namespace

ShardBroker::ShardBroker(ClusterNode& broker, ConnectionQuota& quota, std::size_t number)
    : ShardContext(broker.options(), broker.clock(), broker.node(), number, broker.shards()),
      broker_(broker),
      quota_(quota),
      downloads_(*this, {.has_news =
                             [this](LogId log_id) {
                               if (PartitionHost* reader = host(log_id)) reader->wake();
                             },
                         .bucket_fails =
                             [this](const std::string& message) { report_bucket_failure(*this, message); }}),
      producer_ids_([this](SubmitDone done) {
        submit(metadata::AllocateProducerIds{self(), limits::kProducerIdBlock}, kProducerIdsTimeoutUs,
               [this, then = std::move(done)](SubmitResult result) mutable {
                 const std::int64_t shift = metadata::producer_id_shift(cluster().cluster_id());
                 if (result) result->producer_ids.first = result->producer_ids.first + shift;
                 then(result);
               });
      }),
      produces_(executor(), deadlines_),
      fetches_(&FetchRun::leave_purgatories),
      share_runs_(&ShareRun::leave_purgatories),
      sessions_(limits::kFetchSessionsMax, number, shard_count(), Prng(prng_.next())),
      replica_work_(*this, std::bind_front(&ShardBroker::ensure_partition, this),
                    std::bind_front(&ShardBroker::remove_partition, this)) {
  for (const LogId log_id : raft_.orphans()) recovered_.insert(log_id);
  raft_.entry_fetcher().set_source(copy_source_of(*this));
}

ShardBroker::~ShardBroker() = default;

void ShardBroker::submit(metadata::CommandBody command, std::int64_t timeout_us, SubmitDone done) {
  metadata::Command whole{Uuid::random(prng_), std::move(command)};
  to_shard(0, [home = number_, whole = std::move(whole), timeout_us,
               done = std::move(done)](ShardContext& at) mutable {
    // The controller answers when shard 0 has applied the command, and posts entries before answers: so the
    // shard that asked has applied it too.
    SubmitDone back = [&at, home, done = std::move(done)](SubmitResult result) mutable {
      at.to_shard(home, [done = std::move(done), result](ShardContext&) mutable { done(result); });
    };
    at.broker().controller().submit(whole, timeout_us, std::move(back));
  });
}

void ShardBroker::notify(std::shared_ptr<ParticipantNotice> notice) {
  run(*this, std::move(notice));
}

void ShardBroker::ask_participants(const ParticipantQuestion& question, const std::function<void()>& found) {
  run(*this, question, found);
}

void ShardBroker::ask_compacted(const multiraft::Replica& replica,
                                std::move_only_function<void(Offset)> done) {
  ask_replicas_compacted(*this, replica, std::move(done));
}

void ShardBroker::ask_to_expire(PartitionHost& host) {
  expire_by_majority(host, [](PartitionHost& same, const multiraft::ExpiryLimits& limits) {
    return same.replica()->expired_within(limits);
  });
}

void ShardBroker::ask_log_starts(const std::set<TopicPartition>& partitions,
                                 std::function<void(const LogStarts&)> done) {
  ask_leaders_for_starts(*this, partitions, std::move(done));
}

void ShardBroker::wake_fetches(std::size_t number, std::vector<std::uint64_t> fetches) {
  post_to_shard(number, [fetches = std::move(fetches), from = number_](ShardContext& at) {
    for (const std::uint64_t id : fetches) {
      if (FetchRun* run = at.fetches().find(id)) run->wake(from);
      if (ShareRun* run = at.share_runs().find(id)) run->wake();
    }
  });
}

void ShardBroker::end_waiting() {
  std::vector<std::uint64_t> ids = fetches_.ids();
  std::ranges::copy(share_runs_.ids(), std::back_inserter(ids));
  std::ranges::sort(ids);
  for (const std::uint64_t id : ids) {
    if (FetchRun* run = fetches_.find(id)) run->expire();
    if (ShareRun* run = share_runs_.find(id)) run->expire();
  }
}

void ShardBroker::set_alive(std::vector<NodeId> alive) {
  const bool is_loss = !std::ranges::includes(alive, alive_);
  std::vector<NodeId> came_or_went;
  std::ranges::set_symmetric_difference(alive, alive_, std::back_inserter(came_or_went));
  if (!came_or_went.empty()) preferred_leaders_.brokers_changed(came_or_went);
  alive_ = std::move(alive);
  if (is_loss && number_ == 0) broker_.elections().begin();
}

void ShardBroker::follow_links(const LinkNews& news) {
  if (stopped_) return;
  knows_less_ = news.knows_less;
  raft_.follow_links(news.advice);
  preferred_leaders_.brokers_changed(news.recovered);
  if (news.reset != LinkNews::Reset::kNone) connections_.abort(news.reset == LinkNews::Reset::kAll);
}

void ShardBroker::follow_state_shortage(std::vector<NodeId> full) {
  if (stopped_) return;
  state_budget_.set_full_brokers(std::move(full));
  // A queue that stores no batch would forget only once a minute.
  for (const LogId log_id : state_budget_.charged_replicas())
    if (PartitionHost* queue = host(log_id)) {
      queue->forget_expired_ids();
      queue->forget_ended_batches();
    }
}

void ShardBroker::begin() {
  finding_reporter_.begin();
  upkeep();
  preferred_leaders_.begin();
}

void ShardBroker::upkeep() {
  const std::int64_t steady_ms = clock().monotonic_us() / 1000;
  for (const auto& [id, host] : replicas_.all()) host.replica->upkeep(steady_ms);
  state_budget_.count_indexes(queues().index_bytes());
  abort_orphaned_transactions(*this);
  if (number_ == 0)
    expire_recovered_files(broker_.disk(), options_.data_dir, options_.keep_recovered_ms, steady_ms,
                           wall_ahead());
  deadlines_.after(60'000'000, [this] { upkeep(); });
}

Metrics ShardBroker::collect() {
  Metrics all = metrics_;
  connections().count(all);
  tiers_.count(all.tier);
  if (number() == 0) {
    all.state_budget_bytes = options_.limits.state_bytes_max;
    all.schemas = cluster_.registry().size();
    all.schema_bytes = cluster_.registry().bytes();
  }
  all.state_bytes = state_budget_.of_shard().all();
  all.job_memory_bytes = queues_.memory().bytes();
  all.job_memory_budget_bytes = queues_.memory().bytes_max();
  all.share.result_index_bytes = state_budget_.of_shard().results;
  all.fetch_waiters = fetches_.size();
  all.fetch_sessions = sessions().size();
  all.groups = raft_.replica_count();
  all.replicas_in_doubt = raft_.replicas_in_doubt();
  for (const auto& [id, host] : replicas_.all()) {
    const multiraft::Leadership* known = leaders().find(id);
    if (leader_of(id).node == kNoNode) ++all.partitions_offline;
    if (!host.replica->leads()) continue;
    if (host.coordinator != nullptr) all.consumer_groups += host.coordinator->groups().all().size();
    ++all.partitions_led;
    if (host.partition != nullptr) host.partition->count(all.share);
    const auto ref = cluster_.partition(id);
    if (ref && known != nullptr && known->in_sync.size() < ref->info().target().size())
      ++all.under_replicated;
  }
  const auto storage = raft_.storage_stats();
  all.wal_bytes = storage.wal_bytes;
  all.wal_files = storage.wal_files;
  all.kept_files = storage.kept_files;
  all.kept_bytes = storage.kept_bytes;
  all.wal_flushes = storage.flushes;
  all.wal_flushed_bytes = storage.flushed_bytes;
  all.open_files = storage.open_files;
  all.tail_bytes = storage.tail_memory_bytes;
  all.read_cache_bytes = storage.read_cache_bytes;
  const multiraft::MendingCounts mending = raft_.entry_fetcher().counts();
  all.repairs_pending = mending.pending;
  all.repairs = mending.mended;
  all.repair_fetched_bytes = mending.fetched_bytes;
  all.scrubbed_bytes = mending.scrubbed_bytes;
  all.scrub_completed_ms = mending.scrub_completed_ms;
  all.flush_times = raft_.flush_times();
  all.commit_times = raft_.commit_times();
  return all;
}

bool ShardBroker::send_consumers_away() {
  // A fetch reads on other shards, too. They all leave before the second call.
  if (rack_consumers().is_leaving() && !rack_consumers().is_empty()) end_waiting();
  rack_consumers().leave();
  return rack_consumers().are_gone(clock().monotonic_us());
}

void ShardBroker::stop() {
  if (std::exchange(stopped_, true)) return;
  connections().close_all();
  produces_.clear();
  fetches_.clear();
  share_runs_.clear();
  downloads_.stop();
  tiers_.stop();
  deadlines_.clear();
}

}  // namespace kontiki::broker
