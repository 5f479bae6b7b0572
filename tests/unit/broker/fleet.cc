#include "fleet.h"

#include "broker/cluster/controller.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace kontiki::broker {

Fleet::Fleet() {
  sim_.add_node("client");
}

Fleet::~Fleet() {
  for (const auto& [host, machine] : machines_)
    if (machine.broker != nullptr) kill(host);
}

BrokerOptions& Fleet::seed(const std::string& host, std::int32_t id, const Hosts& seeds) {
  if (!machines_.contains(host)) sim_.add_node(host, 2);
  BrokerOptions& options = machines_[host].flags = BrokerOptions();
  options.node_id = NodeId(id);
  options.data_dir = "/data";
  options.kafka = {host, 9092};
  options.peer = {host, 9093};
  for (const std::string& other : seeds) options.seeds.push_back({other, 9093});
  options.heal_after_ms = kHealAfterUs / 1000;
  options.balance = Balance::kFalse;
  return options;
}

BrokerOptions& Fleet::joiner(const std::string& host, std::int32_t id, const Hosts& contacts) {
  BrokerOptions& options = seed(host, id, contacts);
  options.node.may_found = false;
  return options;
}

void Fleet::found(std::size_t brokers, std::size_t seeds) {
  Hosts hosts;
  for (std::size_t i = 0; i < brokers; ++i) hosts.emplace_back(1, static_cast<char>('a' + i));
  const Hosts founders(hosts.begin(), hosts.begin() + static_cast<std::ptrdiff_t>(seeds));
  for (std::size_t i = 0; i < brokers; ++i) {
    const auto id = static_cast<std::int32_t>(i + 1);
    if (i < seeds)
      seed(hosts[i], id, founders);
    else
      joiner(hosts[i], id, founders);
    start(hosts[i]);
  }
  ASSERT_TRUE(wait_ready());
  run_for(sim::kSecond);
}

void Fleet::start(const std::string& host) {
  sim::SimNode& at = sim_.node(host);
  Machine& machine = machines_.at(host);
  if (!at.running()) at.start();
  machine.flags.seed = ++starts_;
  machine.last_words.clear();
  auto started = Broker::start(at.clock(), at.disk(), at.network(), at.executors(), machine.flags);
  if (started) {
    machine.broker = std::move(*started);
    return;
  }
  machine.last_words = started.error().message;
  at.crash();
}

void Fleet::kill(const std::string& host) {
  sim_.node(host).crash();
  machines_.at(host).broker.reset();
}

void Fleet::cut(const std::string& host, const Hosts& from) {
  for (const std::string& other : from) sim_.network().cut(host, other);
}

std::string Fleet::leader() const {
  for (const auto& [host, machine] : machines_)
    if (machine.broker != nullptr && machine.broker->controller().replica().is_leader()) return host;
  return "";
}

std::vector<std::int32_t> Fleet::voters() const {
  std::vector<std::int32_t> ids;
  if (leader().empty()) return ids;
  Broker& leading = *machines_.at(leader()).broker;
  if (!leading.controller().replica().core().is_settled()) return ids;
  for (const NodeId voter : leading.shard(0).quorum().voters) ids.push_back(voter.value);
  std::ranges::sort(ids);
  return ids;
}

bool Fleet::wait(const std::function<bool()>& done, std::int64_t timeout_us) {
  const std::int64_t end_us = sim_.now_us() + timeout_us;
  while (true) {
    try {
      return sim_.run_until(done, end_us - sim_.now_us());
    } catch (const sim::ProcessExit& exit) {
      for (auto& [host, machine] : machines_) {
        if (machine.broker == nullptr || !sim_.node(host).owns_stream(sim_.scheduler().current_stream()))
          continue;
        machine.last_words = exit.message;
        kill(host);
      }
    }
  }
}

void Fleet::run_for(std::int64_t duration_us) {
  wait([] { return false; }, duration_us);
}

bool Fleet::wait_ready() {
  return wait([this] {
    return std::ranges::all_of(machines_, [](const auto& one) {
      Broker* running = one.second.broker.get();
      return running == nullptr || (running->ready() && !running->controller().replica().core().in_doubt());
    });
  });
}

bool Fleet::wait_for_voters(const std::vector<std::int32_t>& ids) {
  return wait([&] { return voters() == ids; });
}

bool Fleet::submit(const std::string& host, metadata::CommandBody command) {
  std::optional<SubmitResult> result;
  broker(host).shard(0).submit(std::move(command), 20 * sim::kSecond,
                               [&](SubmitResult done) { result = done; });
  return wait([&] { return result.has_value(); }) && *result && (*result)->error == metadata::Error::kNone;
}

}  // namespace kontiki::broker
