#include "broker/cluster/health/disk_watch.h"

#include "base/log.h"
#include "broker/cluster/cluster_node.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

using multiraft::DiskRoom;

constexpr std::int64_t kLookUs = 1'000'000;
constexpr std::int64_t kLookOftenUs = 100'000;                // while the floor is near
constexpr std::uint64_t kNearBytes = std::uint64_t{4} << 30;  // more than a disk takes in a second
constexpr std::size_t kLogBytesMin = 1 << 20;
constexpr std::uint64_t kSegmentsOfDiskMin = 20;  // so the reserve has room for the copy of one
constexpr std::int64_t kTellUs = 1'000'000;
constexpr std::int64_t kToldUs = 4'000'000;
constexpr std::int64_t kWarnUs = 3'600'000'000;

}  // namespace

// What the log may need: all of the write-ahead log may be moved, and a segment be copied to be compacted. On
// a small disk that would be most of it, and files are emptied one by one.
DiskFloors DiskFloors::of(std::uint64_t disk_bytes, std::size_t shards,
                          const multiraft::NodeOptions& options) {
  const std::uint64_t log_bytes = options.storage.wal_bytes_max * shards;
  const std::uint64_t segment_bytes =
      std::min<std::uint64_t>(options.storage.segment_bytes, disk_bytes / kSegmentsOfDiskMin);
  const std::uint64_t reserve_bytes = std::min(log_bytes + segment_bytes, disk_bytes / 8);
  // Between the two is what was on its way when no more was taken.
  return {.little_bytes = reserve_bytes + std::min(log_bytes, reserve_bytes), .reserve_bytes = reserve_bytes};
}

DiskRoom DiskFloors::room(std::uint64_t free_bytes, DiskRoom before) const {
  const std::uint64_t more = reserve_bytes / 8;
  const auto is_below = [&](std::uint64_t floor, DiskRoom room) {
    return free_bytes < floor + (before >= room ? more : 0);
  };
  if (is_below(none_bytes(), DiskRoom::kNone)) return DiskRoom::kNone;
  if (is_below(reserve_bytes, DiskRoom::kReserve)) return DiskRoom::kReserve;
  if (is_below(little_bytes, DiskRoom::kLittle)) return DiskRoom::kLittle;
  return DiskRoom::kEnough;
}

void fit_logs(multiraft::NodeOptions& options, std::size_t shards, std::uint64_t disk_bytes) {
  options.storage.segment_bytes_max = std::max<std::size_t>(disk_bytes / kSegmentsOfDiskMin, kLogBytesMin);
  const std::size_t bytes_max = std::max<std::size_t>(disk_bytes / 4 / shards, kLogBytesMin);
  if (options.storage.wal_bytes_max <= bytes_max) return;
  options.storage.wal_bytes_max = bytes_max;
  options.storage.wal_file_bytes = std::min(options.storage.wal_file_bytes, bytes_max / 4);
}

// A follower that catches up can write more than its reserve between two looks by the clock.
void DiskWatch::begin() {
  broker_.node().on_growth([this] {
    if (!is_near_) return;
    stop();
    look();
  });
  look();
}

void DiskWatch::stop() {
  is_near_ = false;
  broker_.shard(0).deadlines().cancel(std::exchange(next_, Deadlines::Id::kNone));
}

void DiskWatch::look() {
  const std::int64_t now = broker_.clock().monotonic_us();
  const BrokerOptions& options = broker_.options();
  is_near_ = room_ != DiskRoom::kEnough;
  if (const auto space = broker_.disk().space(options.data_dir)) {
    space_ = *space;
    floors_ = DiskFloors::of(space->total_bytes, broker_.shard_count(), options.node);
    is_near_ |= space->usable_bytes < floors_.little_bytes + kNearBytes;
    broker_.node().set_headroom(space->usable_bytes - std::min(space->usable_bytes, floors_.none_bytes()));
    change(now < logs_wait_until_us_ ? DiskRoom::kNone : floors_.room(space->usable_bytes, room_),
           space->usable_bytes);
  }
  if (room_ != DiskRoom::kEnough && now - told_us_ >= kTellUs) tell();
  forget_others();
  broker_.node().look_for_waiting_logs([this] { log_waits(); });
  next_ = broker_.shard(0).deadlines().after(is_near_ ? kLookOftenUs : kLookUs, [this] { look(); });
}

void DiskWatch::log_waits() {
  logs_wait_until_us_ = broker_.clock().monotonic_us() + 2 * kLookUs;
}

void DiskWatch::change(DiskRoom room, std::uint64_t free_bytes) {
  const std::int64_t now = broker_.clock().monotonic_us();
  const DiskRoom before = std::exchange(room_, room);
  const bool is_new = (before == DiskRoom::kEnough) != (room == DiskRoom::kEnough);
  if (room != DiskRoom::kEnough && (is_new || now - warned_us_ >= kWarnUs)) {
    warned_us_ = now;
    log(LogLevel::kWarning,
        "the disk of {} is nearly full: {} MiB are free. This broker takes no more messages until "
        "{} MiB are free. {}",
        broker_.options().data_dir, free_bytes >> 20,
        (floors_.little_bytes + floors_.reserve_bytes / 8) >> 20,
        room == DiskRoom::kNone
            ? "Free space outside the data folder, since a deletion needs room too"
            : "It serves all other requests. Delete topics, or lower their retention.ms or retention.bytes");
  }
  if (room == DiskRoom::kEnough && is_new)
    log(LogLevel::kInfo, "the disk of {} has room again: this broker takes messages",
        broker_.options().data_dir);
  if (room == before) return;
  broker_.node().set_room(broker_.options().node_id, room);
  tell();
}

void DiskWatch::tell() {
  told_us_ = broker_.clock().monotonic_us();
  const TellRoomCall call{broker_.options().node_id, room_};
  for (const NodeId node : broker_.node().alive())
    if (node != call.node) ask_broker(broker_.shard(0), node, call, [](const CallResult<TellRoomCall>&) {});
}

void DiskWatch::told(NodeId node, DiskRoom room) {
  const std::vector<NodeId> alive = broker_.node().alive();
  if (node == broker_.options().node_id || !std::ranges::binary_search(alive, node)) return;
  if (room == DiskRoom::kEnough) {
    others_.erase(node);
  } else {
    others_[node] = {room, broker_.clock().monotonic_us() + kToldUs};
  }
  broker_.node().set_room(node, room);
}

// It is down, or has room, which it said in vain.
void DiskWatch::forget_others() {
  const std::int64_t now = broker_.clock().monotonic_us();
  std::erase_if(others_, [&](const auto& other) {
    if (now < other.second.until_us) return false;
    broker_.node().set_room(other.first, DiskRoom::kEnough);
    return true;
  });
}

void serve(ShardContext& at, TellRoomCall call, CallDone<TellRoomCall> done) {
  at.broker().disk_watch().told(call.node, call.room);
  done({});
}

}  // namespace kontiki::broker
