// Waiting jobs keep no finished ones on the disks of three brokers, and every replica can lead them.

#include "broker/cluster/health/disk_watch.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"
#include "kafka/compression.h"
#include "share_fixture.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::broker {
namespace {

class HeldQueueTest : public ShareGroupsTest {
 protected:
  using Jobs = std::map<std::int64_t, std::string>;  // by offset
  using Waits = std::function<bool(std::int64_t offset)>;
  static constexpr std::int8_t kAccept = 1, kRelease = 2;
  static constexpr std::size_t kSegment = 64u << 10;
  static constexpr std::int64_t kBackoffS = 120;

  HeldQueueTest() : ShareGroupsTest({.nodes = 3, .small_wal = true}) {
    set("share.release.backoff.mode", "fixed");
    set("share.release.backoff.ms", std::to_string(kBackoffS * 1000));
    set("share.isolation.level", "read_committed");
    configure({{"retention.ms", "-1"}, {"retention.unfinished", "true"}, {"retention.bytes", "0"}});
  }
  void configure(metadata::Configs configs) {
    ASSERT_TRUE(world.submit(0, metadata::SetTopicConfigs{topic_id(), std::move(configs), {}}));
    world.sim().run_for(kSecond);
    for (std::size_t i = 0; i < world.size(); ++i) replica(i).set_segment_bytes(kSegment);
  }
  Uuid topic_id() { return world.broker(0).shard(0).cluster().topic("t")->id; }
  PartitionHost& host(std::size_t i) { return *world.host(i, "t", 0); }
  multiraft::Replica& replica(std::size_t i) { return *host(i).replica(); }

  // Notes the jobs in `sent`. They hardly compress.
  Slice next_batch(int count, std::size_t bytes, ProducerStamp producer = {}) {
    std::vector<RecordToBuild> records;
    for (Offset at = replica(leader()).next_offset(); count > 0; --count, ++at) {
      std::string& value = sent[at.value];
      for (value.clear(); value.size() < bytes;) value += static_cast<char>(prng.next());
      records.push_back({.key = "key", .value = value, .timestamp_ms = sim::SimClock::kWallStartMs});
    }
    return build_batch(records, producer, producer.id == kNoProducer ? std::int16_t{0} : kTransactionalBatch);
  }
  kafka::ErrorCode send(const Slice& batch) {
    std::optional<kafka::ErrorCode> error;
    const std::size_t at = leader();
    host(at).produce(Slice::copy_of(batch.bytes()), world.broker(at).clock().monotonic_us() + kSecond,
                     [&](ProduceResult&& result) { error = result.error; });
    EXPECT_TRUE(world.wait([&] { return error.has_value(); }));
    return error.value();
  }
  void tell(TransactionEvent::Kind kind, std::uint64_t number) {
    bool is_told = false;
    host(leader()).tell({.kind = kind, .producer = ProducerId(7), .number = number},
                        [&](bool told) { is_told = told; });
    ASSERT_TRUE(world.wait([&] { return is_told; }));
  }
  static Jobs jobs_in(Bytes batches) {
    Jobs jobs;
    for (auto batch = RecordBatchView::parse(batches); batch; batch = RecordBatchView::parse(batches)) {
      batches = batches.subspan(batch->size());
      if (batch->is_control()) continue;
      EXPECT_TRUE(kafka::unpack_each(*batch, 1u << 20, [&](const RecordBatchView::Record& record) {
        jobs[batch->base_offset().value + record.offset_delta] = as_text(*record.value);
        return true;
      }));
    }
    return jobs;
  }
  // Takes jobs until none comes for `wait_s`. Returns them, and checks the number of their delivery.
  Jobs work(const Waits& waits, int delivery = 1, std::int32_t wait_s = 1, const std::string& id = "worker") {
    Jobs taken;
    ShareClient worker = member(id);
    for (auto request = worker.fetch(500, wait_s * 1000);;) {
      const auto response = worker.client().call(request, kShareVersion);
      const auto got = ShareClient::offsets_of(response);
      if (got.empty()) return taken;
      Jobs jobs = jobs_in(response.responses.at(0).partitions.at(0).records->whole().bytes());
      request = worker.fetch_and(kAccept, 0, 0);
      request.max_wait_ms = wait_s * 1000;
      auto& verdicts = request.topics.back().partitions.at(0).acknowledgement_batches;
      verdicts.clear();
      for (const auto& [offset, count] : got) {
        EXPECT_EQ(count, delivery) << offset;
        EXPECT_TRUE(jobs.contains(offset) && taken.emplace(offset, jobs[offset]).second) << offset;
        verdicts.push_back({offset, offset, {waits(offset) ? kRelease : kAccept}});
      }
    }
  }
  void let_wait(const Waits& waits) {
    ASSERT_TRUE(work(waits) == sent);
    std::erase_if(sent, [&](const auto& job) { return !waits(job.first); });
  }
  void expect_small(std::size_t i) {
    std::uint64_t bound = 5 * kSegment + world.options_of(i).node.storage.wal_bytes_max;
    for (const auto& [offset, value] : sent) bound += 2 * value.size();
    EXPECT_TRUE(world.wait([&] { return replica(i).has_held() && replica(i).size_bytes() <= bound; }))
        << replica(i).size_bytes() << " bytes on n" << i << ", at most " << bound;
  }
  void expect_every_waiting_job() {
    world.sim().run_for(kBackoffS * kSecond * 5 / 4);
    const Jobs taken = work([](std::int64_t) { return false; }, 2);
    EXPECT_EQ(taken.size(), sent.size());
    EXPECT_TRUE(taken == sent);
  }
  // Runs of large jobs wait in segments that point to kept files, and small ones all over the log.
  void fill_and_lead(bool is_empty) {
    const std::size_t away = other_than(leader());
    for (int i = 0; i < 160; ++i) {
      if (i == 40) world.crash(away);
      ASSERT_EQ(send(i % 20 < 10 ? next_batch(1, 20'000) : next_batch(10, 1000)), kafka::ErrorCode::kNone);
    }
    let_wait([](std::int64_t offset) { return offset % 110 < 6 || offset % 10 == 0; });
    expect_small(leader());
    if (is_empty) world.node(away).disk().wipe();
    world.is_founded();
    world.start(away);
    ASSERT_TRUE(world.wait([&] {
      const PartitionHost* filled = world.host(away, "t", 0);
      return filled != nullptr && filled->replica() != nullptr && !replica(away).core().in_doubt() &&
             replica(away).next_offset() > Offset(sent.rbegin()->first);
    }));
    // The others lose their copies, so all jobs come from what this one has fetched.
    world.sim().run_for(5 * kSecond);
    for (const std::size_t i : {other_than(away), other_than(other_than(away))}) {
      world.crash(i);
      world.node(i).disk().wipe();
      world.sim().run_for(3 * kSecond);
      if (leader() != away) replica(leader()).transfer_leader(World::node_id(away));
      ASSERT_TRUE(world.wait([&] { return world.leader("t", 0) == away; }));
      world.start(i);
      world.sim().run_for(10 * kSecond);
    }
    expect_every_waiting_job();
  }
  void fill_disks(int jobs_in_batch = 50, std::size_t job_bytes = 100) {
    constexpr std::uint64_t kDiskBytes = 4u << 20;
    for (std::size_t i = 0; i < world.size(); ++i) {
      sim::SimDisk& disk = world.node(i).disk();
      disk.set_capacity(kDiskBytes);
      const std::uint64_t free_bytes =
          DiskFloors::of(kDiskBytes, 1, world.options_of(i).node).little_bytes + 300'000;
      ASSERT_TRUE((*disk.open("/data/other", env::OpenMode::kCreate))
                      ->truncate(kDiskBytes - disk.bytes_used() - free_bytes));
    }
    // At first the write-ahead logs give some room back.
    for (int refused = 0; refused < 3;) {
      const Offset end = replica(leader()).next_offset();
      const bool is_taken = send(next_batch(jobs_in_batch, job_bytes)) == kafka::ErrorCode::kNone;
      if (!is_taken) sent.erase(sent.lower_bound(end.value), sent.end());
      refused = is_taken ? 0 : refused + 1;
      world.sim().run_for(is_taken ? 50'000 : kSecond);
    }
  }
  bool all_have_room() {
    return world.wait([&] {
      return std::max({world.broker(0).disk_watch().room(), world.broker(1).disk_watch().room(),
                       world.broker(2).disk_watch().room()}) == multiraft::DiskRoom::kEnough;
    });
  }

  Jobs sent;
  Prng prng{1};
};

TEST_F(HeldQueueTest, AFollowerThatWasAwayLeadsWithEveryWaitingJob) {
  fill_and_lead(false);
}

TEST_F(HeldQueueTest, AnEmptyFollowerLeadsWithEveryWaitingJob) {
  fill_and_lead(true);
}

TEST_F(HeldQueueTest, OneJobOfEachBatchWaitsCompressedOrNotAndInTransactions) {
  using enum TransactionEvent::Kind;
  std::set<std::int64_t> waiting;
  for (std::int32_t i = 0; i < 120; ++i) {
    const bool is_transaction = i % 4 == 0, aborts = i % 8 == 4;
    const auto number = static_cast<std::uint64_t>(i) + 1;
    if (is_transaction) tell(kBegin, number);
    const std::int64_t base = replica(leader()).next_offset().value;
    const Slice batch =
        next_batch(20, 1000, is_transaction ? ProducerStamp{ProducerId(7), 0, i / 4 * 20} : ProducerStamp());
    ASSERT_EQ(send(kafka::compressed(batch, static_cast<Codec>(i % 5))), kafka::ErrorCode::kNone);
    if (is_transaction) tell(aborts ? kAbort : kCommit, number);
    if (aborts) sent.erase(sent.lower_bound(base), sent.end());
    waiting.insert(base + i % 20);
  }
  let_wait([&](std::int64_t offset) { return waiting.contains(offset); });
  for (std::size_t i = 0; i < world.size(); ++i) expect_small(i);

  // A consumer passes the gaps.
  Jobs read;
  const Offset end = host(leader()).partition().high_watermark();
  EXPECT_EQ(host(leader()).log_start(), Offset(0));
  for (Offset at(0); at < end;) {
    const auto response = world.client(leader()).call(fetch_of("t", 0, at.value), kFetchVersion);
    const Slice records = only(response).records.value().whole();
    ASSERT_FALSE(records.empty()) << at.value;
    read.merge(jobs_in(records.bytes()));
    for (Bytes rest = records.bytes(); !rest.empty();) {
      const RecordBatchView batch = RecordBatchView::parse(rest).value();
      at = batch.base_offset() + batch.last_offset_delta() + 1;
      rest = rest.subspan(batch.size());
    }
  }
  EXPECT_TRUE(std::ranges::includes(read, sent));

  for (std::size_t i = 0; i < world.size(); ++i) world.crash(i);
  for (std::size_t i = 0; i < world.size(); ++i) world.node(i).disk().power_loss();
  for (std::size_t i = 0; i < world.size(); ++i) world.start(i);
  ASSERT_TRUE(world.wait_ready());
  expect_every_waiting_job();
}

TEST_F(HeldQueueTest, AGroupThatGoesBackGetsOnlyRecordsThatAreThere) {
  for (int i = 0; i < 100; ++i) ASSERT_EQ(send(next_batch(10, 1000)), kafka::ErrorCode::kNone);
  let_wait([](std::int64_t offset) { return offset % 10 == 3; });
  expect_small(leader());
  host(leader()).share()->reset("g", Offset(0), [](kafka::ErrorCode) {});
  world.sim().run_for(kSecond);
  EXPECT_TRUE(std::ranges::includes(work([](std::int64_t) { return false; }, 1, 1, "another"), sent));
  EXPECT_EQ(host(leader()).share_start("g"), Offset(1000));
}

// The commands of these jobs are larger than the free room, and stand behind the backlog.
TEST_F(HeldQueueTest, AnOrderedQueueIsDrainedOnThreeFullDisks) {
  configure({{"queue.enable", "true"}, {"queue.ordered", "true"}, {"queue.dead.letters", ""}});
  fill_disks(200, 20);
  ASSERT_GT(sent.size(), 8000u);
  EXPECT_TRUE(work([](std::int64_t) { return false; }, 1, 10, std::string(36, 'w')) == sent);
  EXPECT_TRUE(all_have_room());
}

TEST_F(HeldQueueTest, AQueueWithWaitingJobsIsPurgedOnThreeFullDisks) {
  fill_disks();
  let_wait([](std::int64_t offset) { return offset % 10 != 0; });
  std::optional<kafka::ErrorCode> purged;
  host(leader()).delete_records(PartitionHost::kAllRecords,
                                world.broker(leader()).clock().monotonic_us() + 5 * kSecond,
                                [&](kafka::ErrorCode error, Offset) { purged = error; });
  ASSERT_TRUE(world.wait([&] { return purged.has_value(); }));
  EXPECT_EQ(purged, kafka::ErrorCode::kNone);
  EXPECT_TRUE(all_have_room());
  EXPECT_TRUE(
      world.wait([&] { return !replica(0).has_held() && !replica(1).has_held() && !replica(2).has_held(); }));
}

TEST_F(HeldQueueTest, AQueueIsDeletedOnThreeFullDisks) {
  fill_disks();
  ASSERT_TRUE(world.submit(0, metadata::DeleteTopic{topic_id()}));
  EXPECT_TRUE(all_have_room());
}

}  // namespace
}  // namespace kontiki::broker
