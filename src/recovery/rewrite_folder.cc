#include "recovery/rewrite_folder.h"

#include "recovery/rewrite_partition.h"
#include "storage/repair/recover_advice.h"
#include "storage/wal/wal_image.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::recovery {
namespace {

class ShardRewriter {
 public:
  ShardRewriter(const Folder& folder, std::size_t number, const Plan& plan, storage::FileSwap& swap)
      : folder_(folder),
        number_(number),
        shard_(folder.shards[number]),
        plan_(plan),
        swap_(swap),
        next_(shard_.found),
        dropped_(swap.add(fmt::format("{}/shard-{}/{}", swap.aside(), number, storage::kRemainsName)),
                 {.store = {}, .number = 1, .first_sequence = 1, .first_file = 1}) {}

  Outcome<void> run();

 private:
  Outcome<void> save_entries(const LogSource& source, Index kept_from);
  Outcome<void> drop(LogId log_id, Index kept_from);
  void begin_at_state(LogId log_id, Term term, LogSource::Snapshot snapshot);
  Outcome<void> keep_coordinator(LogId log_id, const Forced& forced);
  Outcome<void> keep_partition(LogId log_id, const Forced& forced);
  Outcome<void> follow(LogId log_id, const Forced& forced);

  const Folder& folder_;
  const std::size_t number_;
  const Shard& shard_;
  const Plan& plan_;
  storage::FileSwap& swap_;
  storage::FoundStore next_;
  storage::WalImage dropped_;
};

// The write-ahead log forgets the tail of the log. It also gives back the kept payloads to which the log's segments
// point, so those from `kept_from` on are saved with the tail.
Outcome<void> ShardRewriter::save_entries(const LogSource& source, Index kept_from) {
  const LogId log_id = source.log_id;
  dropped_.batch().state(storage::RecordType::kState, log_id, source.state);
  const Index in_segments = source.state.end.last.index;
  auto walked = source.walk(std::min(kept_from, in_segments + 1), [&](const Entry& entry, bool is_kept) {
    if (is_kept || entry.header.index > in_segments)
      dropped_.batch().append(storage::RecordType::kCarry, log_id, entry);
  });
  for (const auto& [index, entry] : next_.remains[log_id].entries)
    if (index > source.last().index) dropped_.batch().append(storage::RecordType::kCarry, log_id, entry);
  next_.remains.erase(log_id);
  return walked;
}

Outcome<void> ShardRewriter::drop(LogId log_id, Index kept_from) {
  if (next_.logs.erase(log_id) == 0) {
    swap_.set_aside(shard_.folder_of(log_id));
    return {};
  }
  const auto source = folder_.source(log_id);
  if (!source) return unexpected(source.error());
  swap_.set_aside(shard_.folder_of(log_id));
  swap_.set_aside(shard_.damaged_folder_of(log_id));
  return save_entries(*source, kept_from);
}

void ShardRewriter::begin_at_state(LogId log_id, Term term, LogSource::Snapshot snapshot) {
  add_snapshot(log_id, snapshot, shard_.folder_of(log_id), swap_);
  storage::FoundLog& log = next_.logs[log_id];
  log.state.hard.term = term;
  log.state.start = log.state.end.last = {snapshot.applied, term, Offset(0)};
}

Outcome<void> ShardRewriter::keep_coordinator(LogId log_id, const Forced& forced) {
  const auto begin = [&](auto state) {
    state.apply(entry_after(state.applied(), forced.term, EntryKind::kTermStart));
    const Configuration members{
        .voters = {forced.keeper}, .outgoing = {}, .learners = {}, .epoch = forced.epoch};
    begin_at_state(log_id, forced.term, {state.applied(), {{{state.applied(), members}}, state.snapshot()}});
  };
  if (auto dropped = drop(log_id, Index(0)); !dropped) return dropped;
  if (forced.kind == LogKind::kTransactions) {
    transaction::Transactions all;
    CHECK(all.restore(forced.state.bytes()).has_value(), "the plan has written this state");
    begin(std::move(all));
    return {};
  }
  const auto source = folder_.source(log_id);
  auto groups = source ? replay_groups(*source) : unexpected(source.error());
  if (!groups) return unexpected(groups.error());
  begin(std::move(*groups));
  return {};
}

Outcome<void> ShardRewriter::keep_partition(LogId log_id, const Forced& forced) {
  auto source = folder_.source(log_id);
  if (!source) return unexpected(source.error());
  const std::string live = shard_.folder_of(log_id);
  if (source->folder == live) {
    swap_.set_aside(shard_.damaged_folder_of(log_id));
    if (!next_.logs.contains(log_id)) swap_.set_aside(live + "/snapshot");
  } else {
    swap_.set_aside(live);
    swap_.set_aside(source->folder + "/" + storage::kRemainsName);
    swap_.move(source->folder, live);
  }
  if (auto saved = save_entries(*source, source->last().index + 1); !saved) return saved;
  auto log = rewrite_partition(std::move(*source), plan_, forced, live, swap_);
  if (!log) return unexpected(log.error());
  log->state.hard = {.term = forced.term};
  log->committed = log->last().index;
  next_.logs.insert_or_assign(log_id, std::move(*log));
  return {};
}

// Another copy may have entries that the keeper has replaced. So it starts empty, and the keeper fills it.
Outcome<void> ShardRewriter::follow(LogId log_id, const Forced& forced) {
  if (forced.keeper == folder_.identity.node_id)
    return forced.kind == LogKind::kPartition ? keep_partition(log_id, forced)
                                              : keep_coordinator(log_id, forced);
  if (!next_.logs.contains(log_id)) return {};
  const bool is_kept_whole = forced.copy && forced.copy->lost.empty();
  return drop(log_id, is_kept_whole ? forced.copy->last.index + 1 : Index(0));
}

Outcome<void> ShardRewriter::run() {
  const auto is_here = [&](LogId log_id) { return log_id.value % folder_.shards.size() == number_; };
  for (const auto& [log_id, forced] : plan_.forced)
    if (auto done = is_here(log_id) ? follow(log_id, forced) : Outcome<void>(); !done) return done;
  for (const LogId log_id : plan_.orphans)
    if (auto done = is_here(log_id) ? drop(log_id, Index(0)) : Outcome<void>(); !done) return done;
  if (!plan_.is_local && is_here(kMetadataLog)) {
    if (auto done = drop(kMetadataLog, Index(0)); !done) return done;
    const Index applied = plan_.metadata.applied();
    begin_at_state(kMetadataLog, plan_.metadata_term,
                   {applied, {{{applied, plan_.metadata_members}}, plan_.metadata.snapshot()}});
    next_.logs[kMetadataLog].state.hard.term = std::max(plan_.metadata_term, plan_.metadata_campaign_term);
  }
  dropped_.finish();

  // A broker deletes this folder once it has no replica in doubt. Those that stay in doubt still need their remains.
  const std::string salvaged = storage::salvaged_in(shard_.dir);
  swap_.set_aside(salvaged);
  if (!next_.remains.empty())
    write_remains(swap_.add(fmt::format("{}/{}/{}", salvaged, plan_.id.text(), storage::kRemainsName)),
                  next_.remains);
  storage::restate_store(*folder_.disk, shard_.dir, next_, swap_);
  return {};
}

}  // namespace

std::string staging_in(const std::string& dir) {
  return dir + "/" + storage::kRecoveryStagingName;
}

std::string aside_in(const std::string& dir, const Uuid& plan_id) {
  return fmt::format("{}/recovered/{}", dir, plan_id.text());
}

std::string case_path(const std::string& dir) {
  return dir + "/" + storage::kRecoveringName;
}

bool has_begun(env::Disk& disk, const std::string& dir, const Uuid& plan_id) {
  return storage::FileSwap::is_pending(disk, staging_in(dir)) ||
         storage::FileSwap::is_complete(disk, aside_in(dir, plan_id));
}

Outcome<void> rewrite_folder(const Folder& folder, const Plan& plan, storage::FileSwap& swap) {
  for (std::size_t i = 0; i < folder.shards.size(); ++i)
    if (auto done = ShardRewriter(folder, i, plan, swap).run(); !done) return done;
  return {};
}

}  // namespace kontiki::recovery
