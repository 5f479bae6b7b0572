// LossSite: brokers with small files and one partition, for tests in which a disk loses flushed data. It remembers
// the acknowledged messages, and the last words of a broker that ends itself. Owned by a test.
#pragma once

#include "broker/cluster/health/health.h"
#include "broker/replicas/partition_host.h"
#include "sim/cluster/process_exit.h"
#include "sim/disk_copy.h"
#include "unit/broker/world.h"

#include <string>
#include <vector>

namespace kontiki::broker {

class LossSite {
 public:
  explicit LossSite(std::size_t nodes) : cluster(sim, options_for(nodes)) {
    sim.add_node("client");
    for (std::size_t i = 0; i < nodes; ++i) start(i);
    EXPECT_TRUE(wait([this] { return cluster.all_ready(); }));
    create_topic("t");
    log_id = cluster.group("t", 0).value();
    run_for(kSecond);
  }

  void create_topic(const std::string& name) {
    metadata::CreateTopic create{
        .name = name, .id = Uuid::random(sim.prng()), .configs = {}, .partitions = {}};
    auto& replicas = create.partitions.emplace_back();
    for (std::size_t i = 0; i < cluster.size(); ++i) replicas.push_back(cluster.id(i));
    cluster.broker(0).shard(0).submit(std::move(create), 20 * kSecond, [](const SubmitResult&) {});
    EXPECT_TRUE(wait([&] { return cluster.group(name, 0).has_value(); }));
  }

  sim::SimDisk& disk(std::size_t i) { return cluster.node(i).disk(); }
  void start(std::size_t i) {
    if (const auto started = cluster.try_start(i); !started) last_words = started.error().message;
  }
  void stop(std::size_t i) {
    bool has_stopped = false;
    cluster.stop(i, [&] { has_stopped = true; });
    EXPECT_TRUE(wait([&] { return has_stopped; }));
    cluster.crash(i);
  }
  void put_back(std::size_t i, const sim::DiskCopy& copy) {
    if (cluster.runs(i)) cluster.crash(i);
    disk(i).wipe();
    EXPECT_TRUE(disk(i).make_dirs("/data/shard-0/groups"));  // a copy has no empty folders
    sim::put_back(disk(i), copy);
  }

  bool wait(const std::function<bool()>& done, std::int64_t timeout_us = 30 * kSecond) {
    const std::int64_t end_us = sim.now_us() + timeout_us;
    while (!done())
      if (!cluster.step(end_us, [this](const auto& exit) { last_words = exit.message; })) return false;
    return true;
  }
  void run_for(std::int64_t duration_us) {
    wait([] { return false; }, duration_us);
  }

  void produce(std::size_t count, std::size_t bytes = 300) {
    ASSERT_TRUE(wait([this] { return cluster.leader(log_id).has_value(); }));
    TestClient client(sim, cluster.host_name(*cluster.leader(log_id)), 9092);
    for (; count > 0; --count) {
      acknowledged.push_back(std::to_string(acknowledged.size()) + std::string(bytes, 'x'));
      const Slice batch = batch_of({acknowledged.back()}, {}, cluster.node(0).clock().wall_ms());
      ASSERT_EQ(only(client.call(produce_of("t", 0, batch), kProduceVersion)).error_code,
                kafka::ErrorCode::kNone);
    }
  }
  // The messages in the log of broker i, up to the first that it cannot read.
  std::vector<std::string> messages_of(std::size_t i) {
    kafka::FetchResponse::Partition fetched;
    std::vector<std::string> all;
    multiraft::Replica* replica = cluster.member(i, log_id);
    for (Offset next(0); replica != nullptr;) {
      const auto read = replica->read_from_offset(next, 1U << 20);
      if (!read || read->empty()) break;
      for (const Entry& entry : *read) {
        next = entry.header.next_offset();
        if (entry.header.offset_count > 1) continue;  // skipped offsets
        fetched.records = kafka::Pieces(entry.payload);
        all.push_back(values_of(fetched).at(0));
      }
    }
    return all;
  }
  // Every broker that runs has all acknowledged messages, and no replica in doubt.
  bool is_whole() {
    for (std::size_t i = 0; i < cluster.size(); ++i)
      if (cluster.runs(i) &&
          (cluster.broker(i).node().shard(0).replicas_in_doubt() > 0 || messages_of(i) != acknowledged))
        return false;
    return cluster.leader(log_id).has_value();
  }
  bool becomes_whole(std::int64_t seconds = 30) {
    for (std::int64_t looks = 0; looks < 2 * seconds; ++looks) {
      run_for(kSecond / 2);
      if (is_whole()) return true;
    }
    return false;
  }
  // The findings as broker i tells them, one in a line.
  std::string health(std::size_t i) {
    std::optional<std::string> lines;
    ask_health(cluster.broker(i).shard(0), [&](const std::vector<ReportedFinding>& findings) {
      lines.emplace();
      for (const ReportedFinding& one : findings)
        *lines += one.kind + ": " + one.text + ". " + one.advice + "\n";
    });
    EXPECT_TRUE(wait([&] { return lines.has_value(); }));
    return lines.value_or("no answer");
  }

  const sim::FatalThrows fatal_throws;
  sim::Simulation sim{1};
  sim::BrokerCluster cluster;
  LogId log_id;
  std::vector<std::string> acknowledged;
  std::string last_words;

 private:
  static sim::BrokerCluster::Options options_for(std::size_t nodes) {
    sim::BrokerCluster::Options options{.nodes = nodes, .scrub_every_ms = 60'000};
    options.limits.folder_age_us = 10 * kSecond;
    options.node.snapshot_bytes = 16U << 10;
    options.node.storage.wal_file_bytes = 16U << 10;
    options.node.storage.wal_bytes_max = 48U << 10;
    options.node.storage.kept_payload_bytes_min = 2U << 10;
    return options;
  }
};

}  // namespace kontiki::broker
