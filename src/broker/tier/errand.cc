#include "broker/tier/errand.h"

#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "broker/tier/tiers.h"

namespace kontiki::broker {
namespace {

constexpr std::int64_t kErrandLookAgainUs = 10'000;

}  // namespace

void report_bucket_failure(ShardContext& shard, const std::string& message) {
  ++shard.metrics().tier.failures;
  shard.post_to_shard(0, [message](ShardContext& first) { first.tiers().bucket_failed(message); });
}

bool has_bucket_of_cluster(const ShardContext& shard) {
  const env::ObjectStore* store = shard.options().tier.store;
  return store != nullptr && shard.cluster().tiering().bucket == store->address();
}

bool may_change_bucket(const ShardContext& shard) {
  return has_bucket_of_cluster(shard) && !shard.options().accept_old_copy;
}

env::ObjectStore& Errand::store() const {
  return *shard_.options().tier.store;
}

void Errand::finish(bool has_succeeded) {
  shard_.executor().post(lifetime_.guard([done = done_, has_succeeded] { done(has_succeeded); }));
}

void Errand::fail(const env::ObjectError& error) {
  report_bucket_failure(shard_, error.message);
  finish(false);
}

void Errand::list_folder(const std::string& folder, std::string before,
                         std::function<void(std::span<const env::ListedObject>)> listed) {
  constexpr std::size_t kListedMax = 2 * partition::Tier::kRowsMax;
  store().list({folder, std::move(before), kListedMax}, shard_.executor(),
               lifetime_.guard([this, folder, listed = std::move(listed)](
                                   const Result<std::vector<env::ListedObject>, env::ObjectError>& objects) {
                 if (!objects) return fail(objects.error());
                 if (objects->size() == kListedMax)
                   return fail({store().address() + folder + " has more objects than a partition can have"});
                 listed(*objects);
               }));
}

PartitionHost* Errand::leader_in(LogId log_id, Term term) const {
  PartitionHost* host = shard_.host(log_id);
  return host != nullptr && host->serves() && host->replica()->term() == term ? host : nullptr;
}

void Errand::commit(LogId log_id, Term term, const partition::Command& command) {
  try_commit(log_id, term, partition::encode(command), Index(0));
}

// The command is urgent, because producers could otherwise keep the log busy until the disk is full.
void Errand::try_commit(LogId log_id, Term term, const Slice& command, Index proposed) {
  PartitionHost* host = leader_in(log_id, term);
  if (host == nullptr) return finish(false);
  if (proposed == Index(0)) {
    const multiraft::Proposal proposal{
        .kind = EntryKind::kCommand, .payload = command, .urgency = multiraft::Urgency::kUrgent};
    proposed = host->replica()->propose({&proposal, 1}).value_or(Index(0));
  } else if (host->partition().applied() >= proposed) {
    return finish(true);
  }
  shard_.deadlines().after(kErrandLookAgainUs, lifetime_.guard([this, log_id, term, command, proposed] {
    try_commit(log_id, term, command, proposed);
  }));
}

}  // namespace kontiki::broker
