#include "broker/cluster/health/backlog.h"

#include "broker/log/cursor.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/gather.h"
#include "broker/shard/gathered_list.h"
#include "broker/shard/shard_context.h"
#include "kafka/compression.h"
#include "model/lag.h"
#include "model/time_headers.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kBacklogReadUs = 1'000'000;  // half of the time for which another broker waits
constexpr std::size_t kBacklogReadBytes = 4096;
constexpr std::size_t kBacklogsPerCall = 10'000;

struct FirstUnread {
  Offset offset;
  std::int64_t age_ms = 0;
};

// The records of a batch. A compressed one is unpacked only if compaction has left gaps in it, and within the allowance.
std::optional<Slice> readable_records(ShardContext& shard, const Entry& entry, const RecordBatchView& batch) {
  if (batch.codec() == Codec::kNone) return entry.payload.sub(batch.size() - batch.records().size());
  if (batch.record_count() > batch.last_offset_delta()) return std::nullopt;
  const std::size_t allowed = std::min(shard.options().limits.decompressed_bytes_max,
                                       shard.decompression().left(shard.clock().monotonic_us()));
  const auto records = kafka::decompress(batch.codec(), batch.records(), allowed);
  shard.decompression().take(records ? records->size() : allowed);
  return records ? std::optional(*records) : std::nullopt;
}

// None if compaction has left no record from `from` on. In a batch that stays packed, the first timestamp stands for all
// records, or its arrival if it was moved here.
std::optional<FirstUnread> first_unread_in(ShardContext& shard, const Entry& entry,
                                           const RecordBatchView& batch, Offset from) {
  std::optional<Offset> offset = std::max(from, entry.header.base_offset);
  std::int64_t timestamp =
      partition::move_number(batch) ? entry.header.max_timestamp : batch.base_timestamp();
  std::optional<Bytes> delivery_time;
  const std::optional<Slice> records = readable_records(shard, entry, batch);
  if (records) {
    offset.reset();
    batch.for_each(records->bytes(), [&](const RecordBatchView::Record& record) {
      if (entry.header.base_offset + record.offset_delta < from) return true;
      offset = entry.header.base_offset + record.offset_delta;
      timestamp = record.timestamp;
      for_each_header(record, [&](const RecordHeader& header) {
        if (header.name == kDeliveryTimeHeader) delivery_time = header.value;
      });
      return false;
    });
  }
  if (!offset) return std::nullopt;
  if (batch.is_log_append_time()) timestamp = batch.max_timestamp();
  return FirstUnread{*offset, unread_age_ms(timestamp, delivery_time, shard.clock().wall_ms())};
}

// Answers the questions for one shard, a few reads at a time.
class BacklogReader : public std::enable_shared_from_this<BacklogReader> {
 public:
  BacklogReader(ShardContext& shard, std::vector<Backlog> backlogs, BacklogsDone done)
      : shard_(shard),
        deadline_us_(shard.clock().monotonic_us() + kBacklogReadUs),
        backlogs_(std::move(backlogs)),
        done_(std::move(done)) {}

  void run() {
    for (std::size_t reads = 0; next_ < backlogs_.size() && !shard_.is_stopped();) {
      Backlog& backlog = backlogs_[next_];
      PartitionHost* host = shard_.host(backlog.partition);
      if (host == nullptr || !host->serves() || !needs_read(*host, backlog)) {
        ++next_;
        continue;
      }
      env::Task again = [self = shared_from_this()] { self->run(); };
      if (++reads > kGatherAtOnce) return shard_.executor().post(std::move(again));
      const PartitionLog records = host->partition_log();
      const Stretch stretch =
          Cursor(records, backlog.offset, Isolation::kReadUncommitted).next({kBacklogReadBytes});
      if (stretch.pending) return records.await(*stretch.pending, std::move(again));
      // After a failed read the age stays unknown, and a metric counts that.
      if (!stretch.was_read() || stretch.end == backlog.offset || find_age(*host, stretch, backlog)) ++next_;
    }
    done_(std::move(backlogs_));
  }

 private:
  // Sets the part of the answer that takes no read.
  bool needs_read(const PartitionHost& host, Backlog& backlog) {
    backlog.offset = std::max(backlog.offset, host.log_start());
    backlog.messages = host.partition().messages_from(backlog.offset);
    if (backlog.messages == 0) backlog.age_ms = 0;
    // A download for each scrape would cost too much. The newest record of the object stands for the first unread one.
    const partition::Tier& tier = host.partition().tier();
    if (backlog.offset < host.partition_log().local_start()) {
      std::size_t row = tier.row_from(backlog.offset);
      while (row < tier.rows().size() && tier.rows()[row].name.newest_ms < 0) ++row;
      if (row < tier.rows().size())
        backlog.age_ms =
            unread_age_ms(tier.rows()[row].name.newest_ms, std::nullopt, shard_.clock().wall_ms());
      return false;
    }
    return backlog.messages > 0 && shard_.clock().monotonic_us() < deadline_us_;
  }

  // Skips transaction markers, aborted batches and records that compaction has deleted. Consumers need not commit past
  // those, so they would look like a backlog that grows older for ever. False if the stretch holds nothing else.
  bool find_age(const PartitionHost& host, const Stretch& stretch, Backlog& backlog) {
    for (const Entry& entry : stretch.batches) {
      const auto batch = RecordBatchView::parse(entry.payload.bytes());
      if (!batch || !host.partition().has_committed_records(*batch)) continue;
      backlog.offset = std::max(backlog.offset, entry.header.base_offset);
      const auto first = first_unread_in(shard_, entry, *batch, backlog.offset);
      if (!first) continue;
      backlog.messages = host.partition().messages_from(first->offset);
      backlog.age_ms = first->age_ms;
      return true;
    }
    backlog.offset = stretch.end;
    return false;
  }

  ShardContext& shard_;
  const std::int64_t deadline_us_;
  std::vector<Backlog> backlogs_;
  BacklogsDone done_;
  std::size_t next_ = 0;
};

using GatheredBacklogs = GatheredList<Backlog>;

}  // namespace

void serve(ShardContext& home, const BacklogsCall& call, CallDone<BacklogsCall> done) {
  if (call.backlogs.empty()) return done({});
  std::map<std::size_t, std::vector<Backlog>> by_shard;
  for (const Backlog& one : call.backlogs) by_shard[home.shard_of(one.partition)].push_back(one);
  const auto all = std::make_shared<GatheredBacklogs>(GatheredBacklogs{{}, by_shard.size(), std::move(done)});
  for (auto& [number, part] : by_shard)
    home.post_to_shard(number, [all, mine = std::move(part)](ShardContext& at) mutable {
      std::make_shared<BacklogReader>(at, std::move(mine), [&at, all](std::vector<Backlog> found) {
        at.to_shard(0,
                    [all, found = std::move(found)](ShardContext&) mutable { all->add(std::move(found)); });
      })->run();
    });
}

void find_backlogs(ShardContext& home, const std::vector<Backlog>& backlogs, BacklogsDone done) {
  const auto all = std::make_shared<GatheredBacklogs>(GatheredBacklogs{{}, 1, std::move(done)});
  const auto ask = [&](NodeId leader, std::vector<Backlog> part) {
    ++all->open;
    if (leader == kNoNode || home.is_stopped()) return all->add(std::move(part));
    BacklogsCall call{part};
    ask_broker(home, leader, std::move(call),
               [all, asked = std::move(part)](CallResult<BacklogsCall> found) mutable {
                 all->add(std::move(found ? *found : asked));
               });
  };
  std::map<NodeId, std::vector<Backlog>> by_leader;
  for (const Backlog& one : backlogs) {
    const NodeId leader = home.leader_of(one.partition).node;
    std::vector<Backlog>& part = by_leader[leader];
    if (part.size() == kBacklogsPerCall) ask(leader, std::exchange(part, {}));
    part.push_back(one);
  }
  for (auto& [leader, part] : by_leader) ask(leader, std::move(part));
  all->add({});
}

}  // namespace kontiki::broker
