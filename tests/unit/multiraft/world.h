// A cluster of multiraft nodes on the simulated environment, each group feeding a machine that remembers what
// it was told. No broker, no Kafka: what is tested is that entries committed once stay, on every replica, in
// order.
#pragma once

#include "base/bytes_io.h"
#include "base/crc32c.h"
#include "multiraft/node.h"
#include "multiraft/repair/entry_fetcher.h"
#include "sim/simulation.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::multiraft::test {

inline constexpr LogId kLog{5};

// Remembers the payloads of all entries applied, or their number and checksum beyond a snapshot.
class Recorder : public StateMachine {
 public:
  std::string log_name() const override { return "recorder"; }
  void apply(std::span<const Entry> entries) override {
    for (const Entry& entry : entries) {
      EXPECT_EQ(entry.header.index, applied + 1) << "gap or repetition in what is applied";
      applied = entry.header.index;
      if (entry.header.kind != EntryKind::kData && entry.header.kind != EntryKind::kCommand) continue;
      applied_texts.emplace_back(entry.payload.text());
      ++count;
      checksum = crc32c(entry.payload.bytes(), checksum);
    }
  }
  void role_changed(const raft::RoleChange& change) override {
    role = change;
    ++role_changes;
  }
  Slice snapshot() const override {
    ByteWriter out;
    out.fixed(applied.value);
    out.fixed(count);
    out.fixed(checksum);
    out.raw(std::vector<std::byte>(ballast_bytes));
    return out.take();
  }
  bool restore(const Slice& snapshot) override {
    if (!can_read) return false;
    ByteReader in(snapshot.bytes());
    applied = Index(in.fixed<std::uint64_t>());
    count = in.fixed<std::uint64_t>();
    checksum = in.fixed<std::uint32_t>();
    in.raw(ballast_bytes);
    applied_texts.clear();
    return in.at_end();
  }
  bool can_restore(const Slice&) const override { return can_read; }
  void log_start_moved(const LogStart& moved) override { start = moved; }
  std::optional<storage::Holding> holding() const override { return holds; }
  void adjust(storage::Retention& retention) const override {
    if (holds) retention.keep_from = Offset(0);
  }

  Index applied;
  std::vector<std::string> applied_texts;  // since the last restore
  std::uint64_t count = 0;
  std::uint32_t checksum = 0;
  raft::RoleChange role;
  int role_changes = 0;
  LogStart start;
  std::size_t ballast_bytes = 0;  // that a snapshot has beside what it says
  std::optional<storage::Holding> holds;
  bool can_read = true;  // snapshots
};

class Host : public NodeEvents {
 public:
  void leadership_changed(std::size_t shard, const Leadership& leadership) override {
    leaders[shard][leadership.log_id] = leadership;
  }
  void leadership_shared(const Leadership& leadership) override { shared[leadership.log_id] = leadership; }
  void nodes_changed() override { ++node_changes; }
  void call(std::size_t shard, const Slice& request, Reply reply) override {
    reply(Slice::copy_of(fmt::format("{} on shard {}", request.text(), shard)));
  }
  void relayed(std::size_t, std::unique_ptr<env::Connection>, std::string user, std::vector<std::string>,
               std::string remote) override {
    relayed_clients.push_back(user + " at " + remote);
  }

  std::vector<std::string> relayed_clients;
  std::map<std::size_t, std::map<LogId, Leadership>> leaders;
  std::map<LogId, Leadership> shared;
  int node_changes = 0;
  std::unique_ptr<Node> node;  // null while the process is down
  std::map<LogId, std::unique_ptr<Recorder>> machines;
  std::map<LogId, Replica*> replicas;
};

class World {
 public:
  explicit World(std::uint64_t seed, std::vector<int> ids = {7, 11, 42}, std::size_t shards = 2)
      : simulation(seed), ids_(std::move(ids)), shards_(shards) {
    for (int id : ids_) simulation.add_node(name(id), shards_);
  }
  ~World() {
    for (auto& [id, host] : hosts) machine_of(id).crash();
  }

  static std::string name(int id) { return fmt::format("n{}", id); }
  sim::SimNode& machine_of(int id) { return simulation.node(name(id)); }
  NodeId slot(std::size_t i) const { return NodeId(-2 - static_cast<int>(i)); }
  Host& host(int id) { return *hosts.at(id); }

  // Starts the process of a node with the groups given.
  void start(int id, Origin origin = Origin::kNew) {
    for (LogId log_id : log_ids)
      if (!memberships.contains(log_id))
        for (int founder : founders()) memberships[log_id][founder] = {};
    NodeOptions options = base_options;
    options.self = NodeId(id);
    for (std::size_t i = 0; i < ids_.size(); ++i) {
      const env::Address address{name(ids_[i]), 9093};
      if (ids_[i] == id) {
        options.self_slot = slot(i);
        options.listen = address;
      } else {
        options.peers.push_back({slot(i), address});
      }
    }
    options.dir = "/data";
    options.seed = static_cast<std::uint64_t>(id);
    auto host = std::make_unique<Host>();
    sim::SimNode& machine = machine_of(id);
    auto node =
        Node::open(machine.clock(), machine.disk(), machine.network(), machine.executors(), options, *host);
    ASSERT_TRUE(node) << node.error().message;
    host->node = std::move(*node);
    hosts[id] = std::move(host);
    for (std::size_t shard = 0; shard < shards_; ++shard) connect_entry_fetcher(id, shard);
    for (LogId log_id : log_ids)
      if (memberships[log_id].contains(id)) create(id, log_id, origin);
    ASSERT_TRUE(hosts[id]->node->start());
  }
  // Does the broker's part: it carries the requests for entries to the other nodes.
  void connect_entry_fetcher(int id, std::size_t shard) {
    Shard& asking = host(id).node->shard(shard);
    asking.entry_fetcher().set_source(
        [this, &asking, shard](NodeId member, const CopiesRequest& request, CopiesDone done) {
          const auto answer = std::make_shared<CopiesAnswer>();
          if (is_running(member.value))
            host(member.value).node->shard(shard).entry_fetcher().serve(request, [answer](CopiesAnswer got) {
              *answer = std::move(got);
            });
          asking.executor().schedule(5'000, [this, answer, member, done = std::move(done)]() mutable {
            change_copies(member.value, *answer);
            done(std::move(*answer));
          });
        });
  }
  // Sees each answer with entries, before the asking node does.
  std::function<void(int member, CopiesAnswer&)> change_copies = [](int, CopiesAnswer&) {};
  void create(int id, LogId log_id, Origin origin = Origin::kNew) {
    Host& host = *hosts[id];
    auto machine = std::make_unique<Recorder>();
    machine->ballast_bytes = ballast_bytes;
    machine->holds = holds;
    Shard& shard = host.node->shard(host.node->shard_of(log_id));
    Configuration members;
    for (int member : founders()) members.voters.emplace_back(member);
    std::sort(members.voters.begin(), members.voters.end());
    auto created =
        shard.create_replica(log_id, NodeId(id), members, *machine, origin, memberships[log_id].at(id));
    ASSERT_TRUE(created) << created.error().message;
    host.replicas[log_id] = *created;
    host.machines[log_id] = std::move(machine);
  }
  void start_all(std::vector<LogId> replicas) {
    log_ids = std::move(replicas);
    for (int id : ids_) start(id);
  }
  // The node becomes a member of a group that runs already; its log is empty.
  void join(int id, LogId log_id, const Membership& membership) {
    memberships[log_id][id] = membership;
    if (hosts.contains(id)) create(id, log_id);
  }
  // Its data goes.
  void leave(int id, LogId log_id) {
    memberships[log_id].erase(id);
    if (!hosts.contains(id) || !host(id).replicas.contains(log_id)) return;
    host(id).node->shard(host(id).node->shard_of(log_id)).remove_replica(log_id);
    host(id).replicas.erase(log_id);
    host(id).machines.erase(log_id);
  }
  bool is_running(int id) const { return hosts.contains(id); }
  const std::vector<int>& ids() const { return ids_; }
  const std::vector<int>& founders() const { return first_members.empty() ? ids_ : first_members; }
  void crash(int id) {
    machine_of(id).crash();
    forget(id);
  }
  void power_off(int id) {
    machine_of(id).power_off();
    forget(id);
  }
  void restart(int id, Origin origin = Origin::kLost) {
    machine_of(id).start();
    start(id, origin);
  }
  void forget(int id) { hosts.erase(id); }

  // The node that leads the group and has applied the entry that opened its term, or 0.
  int leader(LogId log_id) {
    for (auto& [id, host] : hosts) {
      if (!host->replicas.contains(log_id)) continue;
      Replica* member = host->replicas.at(log_id);
      const auto& core = member->core();
      if (member->is_leader() && core.term_at(member->applied()) == core.term()) return id;
    }
    return 0;
  }
  int wait_for_leader(LogId log_id, std::int64_t timeout_us = 10'000'000) {
    simulation.run_until([&] { return leader(log_id) != 0; }, timeout_us);
    EXPECT_NE(leader(log_id), 0) << "no leader in time";
    return leader(log_id);
  }
  bool propose(int id, LogId log_id, const std::string& text) {
    Proposal proposal;
    proposal.payload = Slice::copy_of(text);
    proposal.offset_count = 1;
    return host(id).replicas.at(log_id)->propose(std::span(&proposal, 1)).has_value();
  }
  // Runs until every running node has applied `count` payloads of the group.
  bool wait_for_count(LogId log_id, std::uint64_t count, std::int64_t timeout_us = 10'000'000) {
    return simulation.run_until(
        [&] {
          return std::all_of(hosts.begin(), hosts.end(), [&](const auto& host) {
            const auto machine = host.second->machines.find(log_id);
            return machine == host.second->machines.end() || machine->second->count >= count;
          });
        },
        timeout_us);
  }
  void expect_same_everywhere(LogId log_id) {
    const Recorder* first = nullptr;
    for (auto& [id, host] : hosts) {
      if (!host->machines.contains(log_id)) continue;
      const Recorder& machine = *host->machines.at(log_id);
      if (first == nullptr) first = &machine;
      EXPECT_EQ(machine.count, first->count) << "node " << id;
      EXPECT_EQ(machine.checksum, first->checksum) << "node " << id;
    }
  }

  std::size_t ballast_bytes = 0;          // of each machine
  std::optional<storage::Holding> holds;  // of each machine
  std::vector<int> first_members;         // of groups; empty: all nodes
  std::map<LogId, std::map<int, Membership>> memberships;
  NodeOptions base_options;
  sim::Simulation simulation;
  std::vector<LogId> log_ids;
  std::map<int, std::unique_ptr<Host>> hosts;

 private:
  std::vector<int> ids_;
  std::size_t shards_;
};

}  // namespace kontiki::multiraft::test
