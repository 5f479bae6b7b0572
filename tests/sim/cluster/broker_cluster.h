// BrokerCluster: unmodified brokers on the nodes of a Simulation, their start, death and restart, and what an
// onlooker may ask of all of them at once. Owned by a test or by a simulator run; the Simulation outlives it.
//
// Nodes are numbered from 0. A broker that ends itself by fatal() (only while a FatalThrows lives) is turned
// into a crash of its node by step().
#pragma once

#include "broker/broker.h"
#include "sim/simulation.h"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {
class CommandHost;
class PartitionHost;
class ReplicaHost;
}  // namespace kontiki::broker

namespace kontiki::sim {

class BrokerCluster {
 public:
  static constexpr std::size_t kNodesMax = 7;
  struct Options {
    std::size_t nodes = 1;
    std::size_t seeds = 0;  // the first so many; the others join them. 0: all
    std::size_t shards = 1;
    std::size_t racks = 0;  // the brokers take turns: see rack()
    std::uint64_t seed = 1;
    broker::BrokerLimits limits = {};
    decltype(broker::BrokerOptions::users) users = {};
    bool acls = false;
    broker::AccessOptions access = {};
    bool external = false;  // there is a second port for clients, 19092; only they log in
    std::int64_t scrub_every_ms = 0;
    std::int64_t erase_within_ms = broker::BrokerOptions().erase_within_ms;
    // The first so many brokers offer `old_level` until they start again.
    std::size_t old_brokers = 0;
    std::uint32_t old_level = metadata::kLevelMin;
    multiraft::NodeOptions node = {};  // sizes and timing
    std::int32_t replication = 0;      // of the topics that brokers create; 0: their default
    std::string prefix = "n";          // of the names of its hosts
    broker::TierOptions tier = {};
  };
  struct Flags {
    std::vector<env::Address> seeds;
    bool may_found = false;
  };
  // A process that ended itself, or could not start.
  struct Exit {
    std::size_t node = 0;
    Reason reason{};
    std::string message;
    bool at_start = false;
  };

  BrokerCluster(Simulation& sim, Options options);  // adds the nodes; starts nothing
  ~BrokerCluster();

  std::size_t size() const { return options_.nodes; }
  std::size_t seeds() const { return options_.seeds == 0 ? size() : options_.seeds; }
  static NodeId node_id(std::size_t i);  // of the first broker on the node; none is i itself
  NodeId id(std::size_t i) const;        // of the present one: see replace()
  std::optional<std::size_t> node_of(NodeId broker) const;  // none for a broker that has been replaced
  static std::string name(std::size_t i) { return "n" + std::to_string(i); }
  std::string host_name(std::size_t i) const {
    return options_.prefix + std::to_string(i);
  }  // usually name(i)
  static std::string rack(std::size_t number) { return "rack" + std::to_string(number); }
  static std::optional<std::size_t> number_of(NodeId id);
  SimNode& node(std::size_t i) { return *nodes_.at(i); }
  broker::Broker& broker(std::size_t i) { return *brokers_.at(i); }
  bool runs(std::size_t i) const { return brokers_.at(i) != nullptr; }
  std::uint64_t life(std::size_t i) const { return lives_.at(i); }  // counts the starts of node i
  broker::BrokerOptions options_of(std::size_t i) const;
  void accept_old_copies() { accept_old_copies_ = true; }    // from the next start on, as for the next one
  void confirm_old_copies() { accept_old_copies_ = false; }  // likewise
  // This is the flag --default-retention of the node's next start. Without a time, it has the usual one.
  void set_default_retention_ms(std::size_t i, std::optional<std::int64_t> ms) {
    default_retention_ms_.at(i) = ms;
  }
  std::int64_t default_retention_ms(std::size_t i) const;
  void is_founded() { is_founded_ = true; }  // seeds that have lost their data are filled by others

  // The node is switched on if need be. An error, a ProcessExit included, leaves it down.
  Result<void, broker::Problem> try_start(std::size_t i);
  void crash(std::size_t i);  // kill -9
  // The broker dies for good. The next start is that of a broker with another id and peer port, on an empty disk.
  void replace(std::size_t i);
  void power_off(std::size_t i);                          // what was not synced may be lost
  void forget(std::size_t i) { brokers_.at(i).reset(); }  // the caller has taken its node down
  void stop(std::size_t i, env::Task done);               // cleanly; crash() it when done

  void start_once_with(std::size_t i, Flags flags) { next_flags_.insert_or_assign(i, std::move(flags)); }
  // It changes the options of the next broker that starts.
  void edit_next_options(std::function<void(broker::BrokerOptions&)> edit) { next_edit_ = std::move(edit); }
  // Node i crashes and has an empty disk. Its old disk runs on kTwinHost, until it ends itself or end_twin() is called.
  static constexpr const char* kTwinHost = "twin";
  void split_off_twin(std::size_t i);
  void end_twin();
  broker::Broker* twin() { return twin_.get(); }  // null while there is none

  // Runs the next event up to `limit_us`; false if there is none. `exited` is told of a process that ended.
  bool step(std::int64_t limit_us, const std::function<void(const Exit&)>& exited);

  // ---- for onlookers ----
  bool all_ready();  // every broker that runs
  std::optional<LogId> group(const std::string& topic, std::int32_t partition);
  multiraft::Replica* member(std::size_t i, LogId id);        // null if not running or not there
  broker::ReplicaHost* replica(std::size_t i, LogId id);      // likewise
  broker::PartitionHost* host(std::size_t i, LogId id);       // likewise, or not of messages
  broker::CommandHost* coordinator(std::size_t i, LogId id);  // likewise, or of messages
  std::optional<std::size_t> leader(LogId id);                // that leads and serves
  // The metadata of the running broker that has applied most; null if none runs.
  const metadata::Cluster* metadata();

 private:
  env::Address peer_of(std::size_t i) const;

  const Options options_;
  Simulation& sim_;
  std::vector<SimNode*> nodes_;
  std::vector<std::unique_ptr<broker::Broker>> brokers_;  // null while not running
  std::vector<std::uint64_t> lives_;
  std::vector<std::int32_t> replacements_ = std::vector<std::int32_t>(options_.nodes);
  std::vector<std::optional<std::int64_t>> default_retention_ms_ = decltype(default_retention_ms_)(size());
  std::uint64_t starts_ = 0;
  bool accept_old_copies_ = false;
  bool is_founded_ = false;
  std::map<std::size_t, Flags> next_flags_;
  std::function<void(broker::BrokerOptions&)> next_edit_;
  SimNode* twin_node_ = nullptr;
  std::unique_ptr<broker::Broker> twin_;
};

}  // namespace kontiki::sim
