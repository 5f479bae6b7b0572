#include "mirror/home.h"

#include "broker/broker.h"
#include "broker/cluster/controller.h"
#include "kafka/sourceless_mirror.h"

#include <utility>

namespace kontiki::mirror {
namespace {

// Calls `visit` with the number and the log of each partition of a copy that needs this broker's puller.
void for_each_led(const broker::ShardContext& shard, const metadata::Topic& topic, const auto& visit) {
  if (!topic.is_copy()) return;
  for (std::size_t number = 0; number < topic.partitions.size(); ++number)
    if (const LogId log_id = topic.partitions[number].log_id;
        shard.leader_of(log_id).node == shard.self() &&
        topic.copy->follows(static_cast<std::int32_t>(number)))
      visit(static_cast<std::int32_t>(number), log_id);
}

bool needs_puller(const metadata::Mirror& mirror) {
  return mirror.phase != metadata::MirrorPhase::kPromoted && mirror.from != kafka::kNoMirrorSource;
}

// All zero while no mirror has work.
View::Version version_in(broker::Broker& broker) {
  const broker::ShardContext& shard = broker.shard(0);
  const auto has_work = [](const auto& one) { return needs_puller(one.second); };
  if (!broker.shards_open() || shard.is_stopped() ||
      std::ranges::none_of(shard.cluster().mirrors(), has_work))
    return {};
  View::Version version{.applied = shard.cluster().applied(),
                        .is_steward = broker.ready() && broker.controller().leader() == shard.self()};
  for (const auto& [name, topic] : shard.cluster().topics())
    for_each_led(shard, topic, [&version](std::int32_t, LogId log_id) {
      constexpr std::uint64_t kOddFactor = 0x9e3779b97f4a7c15;
      version.led = (version.led + log_id.value) * kOddFactor;
    });
  return version;
}

View view_in(const broker::ShardContext& shard, const View::Version& version) {
  View view{.version = version};
  if (version == View::Version{}) return view;
  view.size = shard.cluster().topics().size();
  for (const auto& [name, mirror] : shard.cluster().mirrors())
    if (needs_puller(mirror)) view.mirrors[mirror.id] = {name, mirror, {}};
  for (const auto& [name, topic] : shard.cluster().topics()) {
    view.topics.insert(view.topics.end(), name);
    if (topic.copy && topic.copy->is_promoted) {
      const metadata::Mirror* maker = shard.cluster().mirror(topic.copy->mirror);
      view.moved[name] = {*topic.copy, maker == nullptr ? "" : maker->source_cluster_id};
    }
    const auto owner = topic.is_copy() ? view.mirrors.find(topic.copy->mirror) : view.mirrors.end();
    if (owner == view.mirrors.end()) continue;
    CopyView& copy = owner->second.copies[name];
    copy = {topic.id, *topic.copy, static_cast<std::int32_t>(topic.partitions.size()), topic.configs, {}};
    for_each_led(shard, topic, [&copy](std::int32_t number, LogId) { copy.led.push_back(number); });
    for (const auto& [group, hold] : shard.cluster().subscriptions_of(topic.id))
      copy.share_groups.insert(group);
    view.size += topic.partitions.size();
  }
  return view;
}

}  // namespace

class Home::OwnDialer : public kafka_client::Dialer {
 public:
  explicit OwnDialer(Home& home) : home_(home) {}

  std::int32_t home() const override { return home_.broker_.id(); }
  Task<std::unique_ptr<kafka_client::Link>> dial(std::int32_t node) override {
    return home_.broker_.link_to(node, identity_, "kontiki-mirror", home_.links_);
  }

 private:
  Home& home_;
  const local_client::Identity identity_{"", "localhost:mirror"};
};

Home::Home(env::Executor& executor, const env::Clock& clock, env::Network& its_sources, env::Network& peers,
           broker::Broker& broker, Options its_options)
    : options(std::move(its_options)),
      loop{executor, clock},
      sources(its_sources),
      broker_(loop, peers),
      client_(loop, std::make_unique<OwnDialer>(*this), answers_) {
  broker_.open(broker);
}

Task<ViewRef> Home::view() {
  const Task<ViewRef> asking = broker_.ask<ViewRef>([known = view_](broker::Broker& broker,
                                                                    const Setter<ViewRef>& set) {
    const View::Version version = version_in(broker);
    set(version == known->version ? known : std::make_shared<const View>(view_in(broker.shard(0), version)));
  });
  ViewRef now = co_await asking;
  if (now->mirrors.empty()) client_.close_idle_links();
  view_ = now;
  co_return now;
}

}  // namespace kontiki::mirror
