#include "healing.h"

#include "brokers.h"
#include "commands/cluster/cluster_command.h"
#include "kafka_client/settings.h"
#include "receiving.h"
#include "sending.h"
#include "toolkit/session.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <deque>
#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

namespace kontiki::demo {
namespace {

constexpr const char* kOrdersTopic = "orders";
constexpr int kOrdersPartitions = 10;
constexpr int kOrdersReplicas = 3;
constexpr std::size_t kFirstBrokers = 5;
constexpr std::size_t kFirstSeeds = 3;
constexpr std::size_t kOrdersPerSecond = 500;
constexpr std::chrono::seconds kHealingPatience{120};  // for one step
constexpr std::chrono::milliseconds kHealingPoll{250};

std::unexpected<cli::Failure> healing_failure(std::string message) {
  return unexpected(cli::Failure{cli::ExitCode::kRefused, std::move(message)});
}

// Enough for the longest run.
std::vector<Package> make_orders() {
  std::vector<Package> orders(kOrdersPerSecond * kFirstBrokers * 2 * kHealingPatience.count());
  for (std::size_t i = 0; i < orders.size(); ++i)
    orders[i] = {fmt::format("c{}", i % 1000), fmt::format("order {}", i)};
  return orders;
}

class Healing {
 public:
  Healing(std::string binary, const std::string& folder)
      : binary_(std::move(binary)), plans_(plan_brokers(binary_, folder, 2 * kFirstBrokers)) {}

  cli::Outcome<bool> run() {
    if (auto started = start(); !started) return unexpected(started.error());
    std::vector<Package> orders = make_orders();
    std::atomic<bool> is_over = false;
    auto sending = std::async(std::launch::async, [&, brokers = addresses()] {
      return send(brokers, kOrdersTopic, kOrdersPartitions, orders, nullptr,
                  [] { return cli::interrupted(); },
                  {.per_second = kOrdersPerSecond, .is_enough = [&] { return is_over.load(); }});
    });
    fmt::print("A producer sends {} messages a second, idempotent, acks=all\n\n", kOrdersPerSecond);
    cli::Outcome<void> replaced;
    for (std::size_t i = 0; i < kFirstBrokers && replaced; ++i) replaced = replace_oldest();
    is_over = true;
    const auto sent = sending.get();
    if (!replaced) return unexpected(replaced.error());
    if (!sent) return unexpected(sent.error());
    orders.resize(sent->delivered + sent->failed);
    const auto received =
        receive(addresses(), kOrdersTopic, kOrdersPartitions, orders, [] { return cli::interrupted(); });
    if (!received) return unexpected(received.error());
    if (auto healthy = wait_for([this] { return is_healthy(); }, "the cluster is healthy"); !healthy)
      return unexpected(healthy.error());
    report(*sent, *received);
    return received->is_perfect() && sent->failed == 0 && sent->delivered > 0 && !cli::interrupted();
  }

 private:
  cli::Outcome<void> start() {
    if (plans_.size() < 2 * kFirstBrokers)
      return healing_failure("there are not enough free ports on this machine");
    std::vector<std::string> seeds(kFirstSeeds);
    for (std::size_t i = 0; i < kFirstSeeds; ++i) seeds[i] = plans_[i].peer;
    for (std::size_t i = 0; i < kFirstBrokers; ++i)
      if (auto started = start_next(fmt::format("{}", fmt::join(seeds, ","))); !started) return started;
    const auto are_ready = [this] {
      return std::ranges::all_of(brokers_, [](const auto& broker) { return broker->is_ready(); });
    };
    if (auto ready = wait_for(are_ready, "five brokers form a cluster"); !ready) return ready;
    auto session = toolkit::Session::connect(addresses());
    if (!session) return unexpected(session.error());
    const auto created = (*session)->run(
        kafka_client::create_topic((*session)->client(), {kOrdersTopic, kOrdersPartitions, kOrdersReplicas}));
    if (!created) return unexpected(created.error());
    fmt::print("Five brokers run with --heal-after 5s. Brokers 1 to 3 are the seeds.\n");
    fmt::print("Topic {}: {} partitions, {} replicas each\n", kOrdersTopic, kOrdersPartitions,
               kOrdersReplicas);
    return wait_for([this] { return is_healthy(); }, "the cluster is healthy");
  }

  cli::Outcome<void> start_next(std::string addresses_to_try) {
    BrokerPlan plan = plans_.at(started_);
    plan.seeds = std::move(addresses_to_try);
    plan.joins = started_++ >= kFirstSeeds;
    plan.flags = {"--heal-after=5s"};
    if (!brokers_.emplace_back(std::make_unique<BrokerProcess>(std::move(plan)))->start())
      return healing_failure("cannot start a process");
    return {};
  }

  cli::Outcome<void> replace_oldest() {
    const auto begin = Clock::now();
    const int dead = brokers_.front()->plan().node_id;
    brokers_.front()->kill();
    std::error_code error;
    std::filesystem::remove_all(brokers_.front()->data_path(), error);
    if (error)
      return healing_failure(fmt::format("cannot delete the folder of broker {}: {}", dead, error.message()));
    brokers_.pop_front();
    const BrokerPlan contact = brokers_.back()->plan();
    if (auto started = start_next(contact.peer); !started) return started;
    fmt::print("Broker {} is killed and its folder deleted. Broker {} starts empty, and joins broker {}.\n",
               dead, brokers_.back()->plan().node_id, contact.node_id);
    std::fflush(stdout);
    const auto is_healed = [&] { return brokers_.back()->is_ready() && is_without(dead) && is_healthy(); };
    if (auto healed = wait_for(is_healed, fmt::format("the cluster has replaced broker {}", dead)); !healed)
      return healed;
    fmt::print("  The cluster is at full strength again after {:.0f} s.\n",
               to_ms(Clock::now() - begin) / 1000);
    return {};
  }

  std::string addresses() const {
    std::string list;
    for (const auto& broker : brokers_) list += (list.empty() ? "" : ",") + broker->plan().kafka;
    return list;
  }

  // The demo only looks: it asks what a monitor would ask.
  bool is_healthy() const {
    return run_quietly({binary_, "cluster", "health", "--brokers", addresses()}) == 0;
  }

  // No partition names this broker or an older one.
  bool is_without(int dead) const {
    auto session = toolkit::Session::connect(addresses());
    if (!session) return false;
    const auto cluster = (*session)->cluster();
    return cluster && std::ranges::none_of(commands::summarize(*cluster).brokers,
                                           [dead](const auto& one) { return one.info.id <= dead; });
  }

  cli::Outcome<void> wait_for(const std::function<bool()>& holds, const std::string& what) {
    const auto deadline = Clock::now() + kHealingPatience;
    while (!cli::interrupted() && Clock::now() < deadline) {
      for (const auto& broker : brokers_)
        if (!broker->is_running())
          return healing_failure("a broker ended by itself; its last words are in " + broker->log_path());
      if (holds()) return {};
      std::this_thread::sleep_for(kHealingPoll);
    }
    return healing_failure(cli::interrupted()
                               ? "interrupted"
                               : fmt::format("waited {} s in vain until {}", kHealingPatience.count(), what));
  }

  void report(const SendResult& sent, const ReceiveResult& received) const {
    fmt::print("\nThe cluster consists of brokers {} to {}, and `kontiki cluster health` exits with 0.\n",
               brokers_.front()->plan().node_id, brokers_.back()->plan().node_id);
    fmt::print("messages acknowledged    {:>9}\n", sent.delivered);
    print_counts(received);
    fmt::print("producing stood still    {:>9.0f} ms  (longest pause of one partition: {:.0f} ms)\n",
               to_ms(sent.pause), to_ms(sent.pause_of_partition));
    if (sent.failed > 0) fmt::print("not acknowledged         {:>9}  ({})\n", sent.failed, sent.first_error);
  }

  const std::string binary_;
  const std::vector<BrokerPlan> plans_;
  std::size_t started_ = 0;                             // of plans_
  std::deque<std::unique_ptr<BrokerProcess>> brokers_;  // that run, the oldest first
};

}  // namespace

cli::Outcome<bool> show_healing(const std::string& binary, const std::string& folder) {
  return Healing(binary, folder).run();
}

}  // namespace kontiki::demo
