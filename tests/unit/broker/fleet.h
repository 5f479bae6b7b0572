// Fleet: brokers in the simulator that each have flags and a machine of their own, for tests in which the members of a
// cluster change. A machine goes by its host name. A broker that ends itself leaves its last words.
#pragma once

#include "base/check.h"
#include "broker/broker.h"
#include "sim/cluster/process_exit.h"
#include "sim/simulation.h"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace kontiki::broker {

class Fleet {
 public:
  using Hosts = std::vector<std::string>;
  static constexpr std::int64_t kHealAfterUs = 10 * sim::kSecond;

  Fleet();
  ~Fleet();

  // The flags of a machine, for its next start.
  BrokerOptions& seed(const std::string& host, std::int32_t id, const Hosts& seeds);
  BrokerOptions& joiner(const std::string& host, std::int32_t id, const Hosts& contacts);
  BrokerOptions& flags(const std::string& host) { return machines_.at(host).flags; }
  // Starts brokers 1 to `brokers` on the machines "a", "b", and so on. The first `seeds` are the seeds.
  void found(std::size_t brokers, std::size_t seeds);

  void start(const std::string& host);
  void kill(const std::string& host);
  void cut(const std::string& host, const Hosts& from);
  sim::SimDisk& disk(const std::string& host) { return sim_.node(host).disk(); }
  sim::Simulation& sim() { return sim_; }

  bool runs(const std::string& host) const { return machines_.at(host).broker != nullptr; }
  Broker& broker(const std::string& host) {
    CHECK(runs(host), last_words(host));
    return *machines_.at(host).broker;
  }
  const std::string& last_words(const std::string& host) const { return machines_.at(host).last_words; }
  std::string leader() const;  // of the metadata; empty if there is none
  // The ids of the brokers that vote, sorted, as the leader knows them. Empty while they change.
  std::vector<std::int32_t> voters() const;

  bool wait(const std::function<bool()>& done, std::int64_t timeout_us = 60 * sim::kSecond);
  void run_for(std::int64_t duration_us);
  bool wait_ready();  // every broker that runs
  bool wait_for_voters(const std::vector<std::int32_t>& ids);
  // Whether the command, given to this broker, is committed and succeeds.
  bool submit(const std::string& host, metadata::CommandBody command);

 private:
  struct Machine {
    BrokerOptions flags;
    std::unique_ptr<Broker> broker;
    std::string last_words;
  };

  const sim::FatalThrows fatal_throws_;
  sim::Simulation sim_{1};
  std::map<std::string, Machine> machines_;
  std::uint64_t starts_ = 0;
};

}  // namespace kontiki::broker
