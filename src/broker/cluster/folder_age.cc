#include "broker/cluster/folder_age.h"

#include "base/bytes_io.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "base/limits.h"
#include "base/log.h"
#include "broker/cluster/clocks/known_time.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/mixed_copies.h"
#include "broker/cluster/small_file.h"
#include "broker/shard/shard_context.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::uint32_t kFolderAgeMagic = 0x4741544b;  // "KTAG"
constexpr std::uint16_t kFolderAgeVersion = 1;
constexpr std::size_t kFoldersMax = 8;  // of one broker
constexpr std::size_t kFileBytesMax = 1u << 20;
constexpr std::int64_t kAnswerUs = 100'000;
constexpr std::int64_t kAgainUs = 20'000;
constexpr std::int64_t kPatienceUs = 1'000'000;
constexpr const char* kFolderAgeName = "age";

}  // namespace

Slice FolderAge::encode(const State& state) {
  ByteWriter out;
  out.fixed(kFolderAgeMagic);
  out.fixed(kFolderAgeVersion);
  out.uuid(state.folder);
  out.fixed(state.own);
  std::uint32_t count = 0;
  for (const auto& [node, folders] : state.others) count += static_cast<std::uint32_t>(folders.size());
  out.fixed(count);
  for (const auto& [node, folders] : state.others)
    for (const Known& known : folders) {
      out.fixed(node.value);
      out.uuid(known.folder);
      out.fixed(known.age);
    }
  out.fixed(crc32c(out.bytes()));
  return out.take();
}

std::optional<FolderAge::State> FolderAge::decode(Bytes bytes) {
  constexpr std::size_t kKnownBytes = 4 + 16 + 8;
  if (bytes.size() < 4) return std::nullopt;
  ByteReader in(bytes);
  if (in.fixed<std::uint32_t>() != kFolderAgeMagic || in.fixed<std::uint16_t>() != kFolderAgeVersion)
    return std::nullopt;
  State state;
  state.folder = in.uuid();
  state.own = in.fixed<std::uint64_t>();
  for (std::size_t left = in.count(kKnownBytes); left > 0; --left) {
    const NodeId node(in.fixed<std::int32_t>());
    const Uuid folder = in.uuid();
    state.others[node].push_back({folder, in.fixed<std::uint64_t>()});
  }
  const auto crc = in.fixed<std::uint32_t>();
  if (!in.at_end() || crc != crc32c(bytes.first(bytes.size() - 4))) return std::nullopt;
  return state;
}

void FolderAge::open(const Uuid& incarnation) {
  const auto bytes =
      read_small_file(broker_.disk(), broker_.options().data_dir, kFolderAgeName, kFileBytesMax);
  const auto state = bytes ? decode(bytes->bytes()) : std::nullopt;
  if (state) {
    state_ = *state;
  } else if (bytes || bytes.error() != env::DiskError::kNotFound) {
    // It is lost, which makes no old copy of the folder: it begins anew, under another name.
    Prng prng(broker_.options().seed ^ 0xA6E);
    state_.folder = Uuid::random(prng);
    is_written_ = false;
  } else {
    state_.folder = incarnation;
  }
  found_ = state_.own;
}

void FolderAge::begin() {
  is_asking_ = true;
  ask();
}

void FolderAge::check(env::Task then) {
  then_ = std::move(then);
  broker_.shard(0).deadlines().after(kPatienceUs, [this] { rise(); });
  if (is_sure()) rise();
}

void FolderAge::nodes_changed() {
  if (!is_asking_) return;
  const std::vector<NodeId> alive = broker_.node().alive();
  std::erase_if(answered_, [&](NodeId node) { return !std::ranges::binary_search(alive, node); });
  ask();
}

bool FolderAge::is_known_to(NodeId node) const {
  return std::ranges::count(answered_, node) != 0;
}

bool FolderAge::is_sure() const {
  return std::ranges::all_of(broker_.node().alive(), [this](NodeId node) {
    return node == broker_.options().node_id || is_known_to(node);
  });
}

void FolderAge::stop() {
  is_asking_ = false;
  then_ = nullptr;
  broker_.shard(0).deadlines().cancel(std::exchange(next_, Deadlines::Id::kNone));
  broker_.shard(0).deadlines().cancel(std::exchange(next_time_, Deadlines::Id::kNone));
}

void FolderAge::ask() {
  for (const NodeId node : broker_.node().alive()) {
    if (node == broker_.options().node_id || is_known_to(node) || std::ranges::count(asked_, node) != 0)
      continue;
    asked_.push_back(node);
    auto done = [this, node](const CallResult<AskAgeCall>& age) {
      answered(node, age ? std::optional(*age) : std::nullopt);
    };
    ask_broker(broker_.shard(0), node, AskAgeCall{broker_.options().node_id, folder()}, done, kAnswerUs);
  }
  if (is_sure()) rise();
}

void FolderAge::answered(NodeId by, std::optional<std::uint64_t> remembered) {
  if (!is_asking_) return;
  std::erase(asked_, by);
  if (remembered) {
    compare(by, *remembered);
    answered_.push_back(by);
    if (durable_ != 0) tell(by);
    if (is_sure()) rise();
  } else {
    // The connection from here to there, or back, may not stand yet.
    broker_.shard(0).deadlines().after(kAgainUs, [this] {
      if (is_asking_) ask();
    });
  }
}

// From here on a copy that was made before this start is an old one.
void FolderAge::rise() {
  if (!then_ || std::exchange(has_risen_, true)) return;
  ++state_.own;
  is_written_ = false;
  write();
  minute_later();
  keep_time_after_start(broker_.options().node.clock_window_ms * 1000);
}

void FolderAge::go_on() {
  if (then_) std::exchange(then_, nullptr)();
}

// Who has not heard of this start may remember another one that reached the same number, from the same copy.
void FolderAge::compare(NodeId by, std::uint64_t remembered) {
  const bool is_told = std::ranges::count(told_, by) != 0;
  if (remembered <= (is_told ? state_.own : found_)) return;
  const BrokerOptions& options = broker_.options();
  if (!options.accept_old_copy)
    fatal(
        Reason::kDataMismatch,
        fmt::format(
            "{} is an old copy of this broker's data folder: broker {} remembers a newer state of it, or "
            "another folder in its place. Messages acknowledged since the copy could be lost. Start this "
            "broker with an empty folder, which the others fill. If it has partitions that "
            "no other broker has, or if all brokers were put back to copies, start it (or all of them) with "
            "--accept-old-copy true.",
            options.data_dir, by.value));
  log(LogLevel::kWarning,
      "{} is an old copy, which --accept-old-copy allows. Messages acknowledged since the copy "
      "may be lost.",
      options.data_dir);
  report_mixed_copies(broker_.shard(0));
  found_ = state_.own = std::max(state_.own, remembered) + 1;
  is_written_ = false;
  if (has_risen_) write();
}

std::uint64_t FolderAge::remembered(NodeId node, const Uuid& folder) const {
  const auto of = state_.others.find(node);
  if (of == state_.others.end()) return 0;
  const auto known = std::ranges::find(of->second, folder, &Known::folder);
  return known == of->second.end() ? 0 : known->age;
}

void FolderAge::told(NodeId node, const Uuid& folder, std::uint64_t age, env::Task then) {
  remember(node, folder, age);
  if (is_written_ && !is_writing_) return then();
  heard_.push_back(std::move(then));
  write();
}

void FolderAge::remember(NodeId node, const Uuid& folder, std::uint64_t age) {
  constexpr std::uint64_t kReplaced = std::uint64_t{1} << 32;  // minutes: no folder gets there by itself
  if (!state_.others.contains(node) && state_.others.size() >= limits::kNodesMax) return;
  std::vector<Known>& known = state_.others[node];
  if (!known.empty() && known.back() == Known{folder, age}) return;
  const auto at = std::ranges::find(known, folder, &Known::folder);
  if (at != known.end() && age < at->age) return;  // it was told later
  const bool was_last = at != known.end() && at + 1 == known.end();
  if (at != known.end()) known.erase(at);
  // The one that it has used until now is an old copy from here on.
  if (!was_last && !known.empty()) known.back().age += kReplaced;
  if (known.size() >= kFoldersMax) known.erase(known.begin());
  known.push_back({folder, age});
  is_written_ = false;
}

void FolderAge::tell_all() {
  ++telling_;
  for (const NodeId node : broker_.node().alive())
    if (node != broker_.options().node_id) tell(node);
  if (--telling_ == 0) go_on();
}

void FolderAge::tell(NodeId node) {
  if (std::ranges::count(told_, node) == 0) told_.push_back(node);
  ++telling_;
  // A broker that does not answer is told the next time.
  const TellAgeCall call{broker_.options().node_id, folder(), durable_};
  ask_broker(broker_.shard(0), node, call, [this](const CallResult<TellAgeCall>&) {
    if (--telling_ == 0) go_on();
  });
}

void FolderAge::minute_later() {
  const std::int64_t minute_us = broker_.options().limits.folder_age_us;
  const auto by_chance =
      static_cast<std::int64_t>(broker_.shard(0).prng().below(static_cast<std::uint64_t>(minute_us) / 4));
  next_ = broker_.shard(0).deadlines().after(minute_us + by_chance, [this] { minute(); });
}

void FolderAge::minute() {
  broker_.collect([this](const Metrics& metrics) {
    if (next_ == Deadlines::Id::kNone) return;  // stopped
    const bool has_more = std::exchange(flushes_, metrics.wal_flushes) != metrics.wal_flushes;
    if (has_more) {
      ++state_.own;
      is_written_ = false;
      keep_time();
    }
    if (!is_written_) write();
    minute_later();
  });
}

// The others are told when it is durable: what the folder does not say yet would make an old copy of it.
void FolderAge::write() {
  if (std::exchange(is_writing_, true)) return;  // it is written again then
  is_written_ = true;
  auto done = [this, age = has_risen_ ? state_.own : 0,
               heard = std::exchange(heard_, {})](const env::DiskResult<void>& written) mutable {
    is_writing_ = false;
    if (!written) {
      is_written_ = false;  // until the next minute
      log(LogLevel::kWarning, "Cannot write {}/{}: {}. An old copy of this folder may not be noticed.",
          broker_.options().data_dir, kFolderAgeName, env::to_string(written.error()));
      return go_on();
    }
    for (env::Task& then : heard) then();
    if (std::exchange(durable_, age) != age) tell_all();
    if (!is_written_) write();
  };
  replace_small_file(broker_.disk(), broker_.options().data_dir, kFolderAgeName, encode(state_),
                     broker_.shard(0).executor(), std::move(done));
}

// Until the wall clock counts, retention goes by the saved time. A broker that restarts sooner must not lose its uptime.
void FolderAge::keep_time_after_start(std::int64_t left_us) {
  constexpr std::int64_t kEveryUs = 5'000'000;
  if (left_us < 0) return;
  next_time_ = broker_.shard(0).deadlines().after(kEveryUs, [this, left_us] {
    keep_time();
    keep_time_after_start(left_us - kEveryUs);
  });
}

void FolderAge::keep_time() {
  if (std::exchange(is_keeping_time_, true)) return;
  ShardContext& own = broker_.shard(0);
  const std::int64_t known_ms = own.clock().monotonic_us() / 1000 + own.wall_ahead().expiring_ms;
  write_known_time(broker_.disk(), broker_.options().data_dir, kSettledTimeName, known_ms, own.executor(),
                   [this] { is_keeping_time_ = false; });
}

void serve(ShardContext& at, AskAgeCall call, CallDone<AskAgeCall> done) {
  done(at.broker().folder_age().remembered(call.node, call.folder));
}

void serve(ShardContext& at, TellAgeCall call, CallDone<TellAgeCall> done) {
  at.broker().folder_age().told(call.node, call.folder, call.age,
                                [done = std::move(done)]() mutable { done({}); });
}

}  // namespace kontiki::broker
