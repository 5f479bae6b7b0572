#include "mirror/puller.h"

#include "broker/broker.h"
#include "mirror/copier.h"
#include "mirror/inspector.h"
#include "mirror/steward.h"
#include "mirror/stop_finding.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

namespace kontiki::mirror {
namespace {

constexpr std::int64_t kLookUs = 100 * kMillisecondUs;
constexpr std::int64_t kLookUsPerPartition = 50;  // a look reads the leader of each

// This broker's share of one mirror.
class Mirroring {
 public:
  Mirroring(Home& home, const MirrorView& view)
      : began_with_(view.mirror), work_(home, view), copier_(work_) {}

  bool has_source_of(const metadata::Mirror& mirror) const {
    return mirror.from == began_with_.from && mirror.secret == began_with_.secret;
  }
  const std::string& name() const { return work_.name; }

  void follow(const MirrorView& view, bool is_steward) {
    copier_.follow(view);
    const std::int64_t promotion =
        view.mirror.phase == metadata::MirrorPhase::kPromoting ? view.mirror.attempt : Steward::kNoPromotion;
    // A promotion ends the steward's rounds, so that no older state of a group arrives after the last one.
    if (!is_steward || promotion != promotion_) steward_.reset();
    promotion_ = promotion;
    if (is_steward && !steward_) steward_.emplace(work_, view.mirror);
  }

  MirrorProgress progress() const {
    MirrorProgress all{.name = work_.name, .copied_bytes = copier_.copied_bytes()};
    TopicsProgress topics;
    copier_.report(topics);
    if (steward_) steward_->report(all, topics);
    for (auto& [topic, one] : topics) {
      one.name = topic;
      all.topics.push_back(std::move(one));
    }
    return all;
  }

 private:
  const metadata::Mirror began_with_;
  Work work_;
  Copier copier_;
  std::int64_t promotion_ = Steward::kNoPromotion;
  std::optional<Steward> steward_;
};

}  // namespace

class Puller::Parts {
 public:
  Parts(env::Executor& executor, const env::Clock& clock, env::Network& sources, env::Network& peers,
        broker::Broker& broker, Options options)
      : home_(executor, clock, sources, peers, broker, std::move(options)) {}

  void begin(const std::weak_ptr<Parts>& self) {
    home_.broker().post([self, &executor = home_.loop.executor](broker::Broker& broker) {
      broker.set_source_inspector(
          [self, &executor](kafka::InspectSourceRequest request, Inspector::Done done) {
            executor.post([self, asked = std::move(request), then = std::move(done)]() mutable {
              if (const auto parts = self.lock()) parts->inspector_.begin(std::move(asked), std::move(then));
            });
          });
      broker.set_mirror_reporter([self, &executor](const std::string& name, Reported done) {
        executor.post([self, name, then = std::move(done)]() mutable {
          if (const auto parts = self.lock()) parts->report(name, std::move(then));
        });
      });
    });
    running_ = run();
  }

 private:
  using Reported = broker::ClusterNode::MirrorsReported;

  Task<> run() {
    ViewRef followed;
    while (true) {
      const ViewRef view = co_await home_.view();
      if (view != followed) follow(*view);
      followed = view;
      tell_health();
      const auto for_size_us = static_cast<std::int64_t>(view->size) * kLookUsPerPartition;
      co_await home_.loop.pause(view->mirrors.empty() ? kSecondUs
                                                      : std::clamp(for_size_us, kLookUs, kSecondUs));
    }
  }

  void follow(const View& view) {
    std::erase_if(mirrors_, [&view](const auto& one) {
      const auto found = view.mirrors.find(one.first);
      return found == view.mirrors.end() || !one.second.has_source_of(found->second.mirror);
    });
    for (const auto& [id, one] : view.mirrors)
      mirrors_.try_emplace(id, home_, one).first->second.follow(one, view.version.is_steward);
  }

  void tell_health() {
    if (home_.loop.now_us() < next_health_us_) return;
    next_health_us_ = home_.loop.now_us() + kSecondUs;
    std::vector<MirrorProgress> all;
    for (const auto& [id, one] : mirrors_) all.push_back(one.progress());
    std::vector<Finding> now = stop_findings(NodeId(home_.broker().id()), all);
    if (std::exchange(findings_, now) == now) return;
    home_.broker().post([raised = std::move(now)](broker::Broker& broker) {
      broker.shard(0).findings().replace(FindingKind::kStoppedMirror, raised);
    });
  }

  void report(const std::string& name, Reported done) {
    broker::MirrorsProgress all;
    for (const auto& [id, one] : mirrors_)
      if (name.empty() || one.name() == name) all.push_back(one.progress());
    home_.broker().post(
        [told = std::move(all), then = std::move(done)](broker::Broker&) mutable { then(std::move(told)); });
  }

  Home home_;
  Inspector inspector_{home_};
  std::vector<Finding> findings_;
  std::int64_t next_health_us_ = 0;
  std::map<Uuid, Mirroring> mirrors_;  // those that are not promoted
  Task<> running_;
};

Puller::Puller(env::Executor& executor, const env::Clock& clock, env::Network& sources, env::Network& peers,
               broker::Broker& broker, Options options)
    : parts_(std::make_shared<Parts>(executor, clock, sources, peers, broker, std::move(options))) {
  executor.post([self = std::weak_ptr(parts_)] {
    if (const auto parts = self.lock()) parts->begin(self);
  });
}

Puller::~Puller() = default;

}  // namespace kontiki::mirror
