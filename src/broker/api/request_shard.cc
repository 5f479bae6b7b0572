#include "broker/api/request_shard.h"

#include "base/limits.h"
#include "broker/api/queues/share_run.h"
#include "broker/api/records/fetch_run.h"
#include "broker/api/records/produce_run.h"

#include <set>
#include <utility>

namespace kontiki::broker {

RequestShard::RequestShard(ClusterNode& broker, std::size_t number)
    : ClusterShard(broker, number),
      sessions_(limits::kFetchSessionsMax, number, shard_count(), Prng(prng_.next())) {}

RequestShard::~RequestShard() = default;

std::uint64_t RequestShard::add(std::unique_ptr<ProduceRun> run) {
  produces_.emplace(next_id_, std::move(run));
  return next_id_++;
}

ProduceRun* RequestShard::produce_run(std::uint64_t id) {
  const auto at = produces_.find(id);
  return at == produces_.end() ? nullptr : at->second.get();
}

void RequestShard::end_produce(std::uint64_t id) {
  auto ended = produces_.extract(id);
  if (!ended.empty()) ended.mapped()->finish();
}

std::uint64_t RequestShard::add(std::unique_ptr<FetchRun> run) {
  partitions_fetched_ += run->partitions();
  fetches_.emplace(next_id_, std::move(run));
  return next_id_++;
}

FetchRun* RequestShard::fetch_run(std::uint64_t id) {
  const auto at = fetches_.find(id);
  return at == fetches_.end() ? nullptr : at->second.get();
}

void RequestShard::end_fetch(std::uint64_t id) {
  auto ended = fetches_.extract(id);
  if (ended.empty()) return;
  partitions_fetched_ -= ended.mapped()->partitions();
  ended.mapped()->leave_purgatories();
}

void RequestShard::add(std::uint64_t id, std::unique_ptr<ShareRun> run) {
  shares_.emplace(id, std::move(run));
}

ShareRun* RequestShard::share_run(std::uint64_t id) {
  const auto at = shares_.find(id);
  return at == shares_.end() ? nullptr : at->second.get();
}

void RequestShard::end_share(std::uint64_t id) {
  auto ended = shares_.extract(id);
  if (!ended.empty()) ended.mapped()->leave_purgatories();
}

void RequestShard::wake_fetches(std::size_t number, std::vector<std::uint64_t> fetches) {
  post_to_shard(number, [fetches = std::move(fetches)](RequestShard& at) {
    for (const std::uint64_t id : fetches) {
      if (FetchRun* run = at.fetch_run(id)) run->wake();
      if (ShareRun* run = at.share_run(id)) run->wake();
    }
  });
}

void RequestShard::end_waiting() {
  std::set<std::uint64_t> ids;
  for (const auto& [id, run] : fetches_) ids.insert(id);
  for (const auto& [id, run] : shares_) ids.insert(id);
  for (const std::uint64_t id : ids) {
    if (FetchRun* run = fetch_run(id)) run->expire();
    if (ShareRun* run = share_run(id)) run->expire();
  }
}

void RequestShard::drop_requests() {
  produces_.clear();
  fetches_.clear();
  shares_.clear();
  partitions_fetched_ = 0;
}

}  // namespace kontiki::broker
