// Faults: bits flip in the files of running brokers, on all replicas of a log at once and in neighbouring entries. No entry
// is hit twice in a run, so each keeps a sound copy even if another replica loses its disk.
#include "multiraft/repair/entry_fetcher.h"
#include "multiraft/replica.h"
#include "sim/run/faults.h"
#include "storage/codec.h"
#include "storage/segments/segment_format.h"
#include "storage/wal/wal_scan.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::sim {
namespace {

constexpr std::int64_t kRepairLookUs = 2'000;

struct StoredBytes {
  std::string path;
  std::uint64_t at = 0;
  std::uint64_t bytes = 0;
};
struct StoredEntry {
  StoredBytes head;     // with its place, if it has one
  StoredBytes payload;  // empty while it stands in a file that the write-ahead log still needs
};

// The entries of one segment up to its first damage.
void list_entries(SimDisk& disk, const std::string& store, const std::string& path, LogId id,
                  std::map<Index, StoredEntry>& into) {
  const Slice bytes = *disk.contents(path);
  const auto header = storage::decode_segment_header(bytes.bytes());
  for (std::size_t at = storage::kSegmentHeaderBytes; header && at < bytes.size();) {
    const Slice rest = bytes.sub(at);
    const auto entry = storage::decode_segment_entry(rest.bytes());
    const std::size_t stored = entry ? entry->stored_bytes(header->version) : 0;
    if (!entry || stored > rest.size()) return;
    const Slice behind = rest.sub(storage::kSegmentEntryBytes, stored - storage::kSegmentEntryBytes);
    StoredEntry found{{path, at, storage::kSegmentEntryBytes},
                      {path, at + storage::kSegmentEntryBytes, behind.size()}};
    if (entry->is_kept) {
      const auto place = storage::decode_kept_place(behind.bytes(), header->version, entry->payload_bytes);
      if (!place) return;
      const std::string kept = store + "/wal/" + storage::number_name(place->file, ".kept");
      found = {{path, at, stored}, {kept, place->at, disk.exists(kept) ? entry->payload_bytes : 0}};
      at += place->hole_bytes;
    } else if (!storage::is_intact(id, rest.bytes(), behind)) {
      return;
    }
    into.emplace(entry->header.index, found);
    at += stored;
  }
}

}  // namespace

// Where damage can be told from a write that was never finished: in the newest file of a WAL up to the last
// batch that is known to have been synced (docs/format/wal.md, "The ambiguous case"), elsewhere anywhere.
std::uint64_t Faults::detectable(SimDisk& disk, const std::vector<std::string>& files,
                                 const std::string& path) {
  const Slice bytes = *disk.contents(path);
  const auto slash = path.rfind('/');
  const bool newer = std::any_of(files.begin(), files.end(), [&](const std::string& other) {
    return other > path && other.ends_with(".wal") && other.compare(0, slash, path, 0, slash) == 0;
  });
  if (!path.ends_with(".wal") || newer) return bytes.size();
  const auto header = storage::decode_file_header(bytes.bytes());
  if (!header) return 0;
  std::vector<std::pair<std::uint64_t, std::uint64_t>> batches;  // sequence, place
  std::uint64_t synced_below = header->first_sequence;
  storage::follow_chain(bytes, *header,
                        [&](const storage::WalBatchHeader& batch, const Slice&, std::uint64_t at) {
                          batches.emplace_back(batch.sequence, at);
                          synced_below = std::max(synced_below, batch.synced_below);
                        });
  for (const auto& [sequence, at] : batches)
    if (sequence >= synced_below) return at;
  return 0;
}

// The nodes that have the log, if it can afford damage on all of them. `safe`: all of them have the entries up to there.
std::vector<std::size_t> Faults::sound_replicas(LogId id, Index& safe) {
  std::vector<std::size_t> replicas;
  std::size_t voters = 0;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    const multiraft::Replica* member = cluster_.member(i, id);
    if (member == nullptr) continue;
    const raft::Core& core = member->core();
    if (core.in_doubt() || member->state.damaged || !core.configuration().outgoing.empty()) return {};
    if (!core.configuration().is_voter(core.self())) continue;
    const Index has = std::min(core.persisted(), core.commit());
    safe = replicas.empty() ? has : std::min(safe, has);
    voters = std::max(voters, core.configuration().voters.size());
    replicas.push_back(i);
  }
  if (replicas.size() < 3 || replicas.size() != voters) return {};
  return replicas;
}

bool Faults::strike_rot() {
  const metadata::Topic* topic = any_topic();
  if (topic == nullptr) return false;
  const bool is_metadata = prng_.chance(1, 8);
  const LogId id =
      is_metadata ? kMetadataLog : topic->partitions[prng_.below(topic->partitions.size())].log_id;
  Index safe;
  std::vector<std::size_t> replicas = sound_replicas(id, safe);
  if (replicas.empty()) return false;
  // A compacted copy may need a refill, and that needs a whole copy.
  if (!is_metadata && watch_.compacts(topic->id)) {
    const std::size_t only = rotting_.try_emplace(id, replicas[prng_.below(replicas.size())]).first->second;
    std::erase_if(replicas, [only](std::size_t i) { return i != only; });
  }
  Index near;
  std::vector<std::size_t> hit;
  for (const std::size_t i : replicas)
    if (rot(i, id, safe, near)) hit.push_back(i);
  if (hit.empty()) return false;
  if (prng_.chance(1, 2))
    stalk_repair(hit[prng_.below(hit.size())], sim_.now_us() + plan_.scrub_every_ms * 1000);
  return true;
}

// Hits the first entry behind `near` that has not been hit, and makes that the new `near`.
bool Faults::rot(std::size_t i, LogId id, Index safe, Index& near) {
  SimDisk& disk = cluster_.node(i).disk();
  const std::string store = fmt::format("/data/shard-{}", cluster_.broker(i).node().shard_of(id));
  const std::string folder = fmt::format("{}/groups/{}/", store, id.value);
  const std::vector<std::string> files = disk.files();
  std::map<Index, StoredEntry> entries;
  std::vector<StoredBytes> others;  // that need no peer
  // A start before the repair of these two puts the replica in doubt, which only the victim can afford.
  const bool may_forget = i == victim_ && plan_.has(FaultKind::kDamage);
  for (const std::string& path : files) {
    if (may_forget &&
        (path == folder + "snapshot" || (path.starts_with(store + "/") && path.ends_with(".wal"))))
      others.push_back({path, 0, detectable(disk, files, path)});
    if (!path.starts_with(folder)) continue;
    if (path.ends_with("idx")) others.push_back({path, 0, disk.contents(path)->size()});
    if (!path.ends_with(".seg") && !path.ends_with(".held")) continue;
    others.push_back({path, 0, storage::kSegmentHeaderBytes});
    list_entries(disk, store, path, id, entries);
  }
  std::erase_if(entries,
                [&](const auto& entry) { return entry.first > safe || rotten_.contains({id, entry.first}); });
  const auto flip = [&](const StoredBytes& in) {
    if (in.bytes == 0) return false;
    const std::uint64_t at = in.at + prng_.below(in.bytes);
    if (!disk.flip_bit(in.path, at, static_cast<unsigned>(prng_.below(8)))) return false;
    nodes_[i].damaged |= may_forget;
    note(fmt::format("fault: a bit of byte {} in {} of n{} flips", at, in.path, i));
    return true;
  };
  const bool has_hit_other =
      !others.empty() && prng_.chance(1, 3) && flip(others[prng_.below(others.size())]);
  auto entry = entries.upper_bound(near);
  if (near == Index() && !entries.empty())
    std::advance(entry, static_cast<std::ptrdiff_t>(prng_.below(entries.size())));
  if (entry == entries.end()) return has_hit_other;
  near = entry->first;
  rotten_.insert({id, near});
  return (prng_.chance(3, 4) && flip(entry->second.payload)) || flip(entry->second.head);
}

// The node dies or loses power while it repairs something.
void Faults::stalk_repair(std::size_t i, std::int64_t until_us) {
  if (healed_ || nodes_[i].state != State::kWell || !cluster_.runs(i) || sim_.now_us() > until_us) return;
  if (pending_repairs(i) == 0)
    return after(kRepairLookUs, [this, i, until_us] { stalk_repair(i, until_us); });
  after(static_cast<std::int64_t>(prng_.below(4 * kRepairLookUs)), [this, i] {
    if (healed_ || nodes_[i].state != State::kWell || ill() >= plan_.ill_max) return;
    note(fmt::format("fault: n{} ends during a repair", i));
    if (prng_.chance(2, 3)) return lose_power(i);
    nodes_[i].state = State::kDown;
    cluster_.crash(i);
    after(span_us(5 * kSecond), [this, i] { restart(i); });
  });
}

void Faults::lose_end(std::size_t i) {
  const bool may_forget = i == victim_ && plan_.has(FaultKind::kDamage) && plan_.nodes >= 3;
  if (healed_ || !may_forget || !may_victim_lose_data()) return;
  const auto harmed = lost_ends_.strike(cluster_.node(i).disk(), plan_.shards);
  if (!harmed) return;
  nodes_[i].damaged = true;
  count(FaultKind::kDamage);
  note(fmt::format("fault: n{} loses the end of a log: {}", i, *harmed));
}

// Another node may refill a replica with flipped bits. It and the victim would then be a majority that has forgotten.
bool Faults::may_victim_lose_data() {
  for (std::size_t i = 0; i < nodes_.size() && !rotten_.empty(); ++i) {
    if (i == victim_) continue;
    if (!cluster_.runs(i)) return false;
    multiraft::Node& node = cluster_.broker(i).node();
    for (std::size_t s = 0; s < node.shard_count(); ++s)
      if (node.shard(s).replicas_in_doubt() > 0) return false;
  }
  return true;
}

std::uint64_t Faults::pending_repairs(std::size_t i) {
  std::uint64_t pending = 0;
  multiraft::Node& node = cluster_.broker(i).node();
  for (std::size_t s = 0; s < node.shard_count(); ++s)
    pending += node.shard(s).entry_fetcher().counts().pending;
  return pending;
}

}  // namespace kontiki::sim
