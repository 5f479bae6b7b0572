#include "mirror/steward.h"

#include "base/check.h"
#include "base/utf8.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::mirror {
namespace {

constexpr std::size_t kNoteBytesMax = 10'000;
constexpr std::size_t kNotesMax = 100;

}  // namespace

Steward::Steward(Work& work, const metadata::Mirror& mirror)
    : work_(work), keepers_(work, Scope("", mirror.only)), of_companions_(keepers_.companions.size()) {
  if (mirror.phase == metadata::MirrorPhase::kPromoting) promotion_.emplace(work, mirror);
  CHECK(promotion_ || mirror.only.empty(), "each topic has either rounds or a promotion");
  if (promotion_ && mirror.only.empty()) return;
  // Each has a loop of its own, so that a deep queue or a missing coordinator holds back nothing else.
  running_.push_back(follow_topics());
  running_.push_back(follow_groups());
  running_.push_back(follow_jobs());
  for (std::size_t i = 0; i < of_companions_.size(); ++i)
    running_.push_back(follow_companion(*keepers_.companions[i], of_companions_[i]));
}

void Steward::note(Setback& setback, const std::string& subject, const Outcome<>& outcome) {
  if (outcome) {
    setback = {};
    return work_.journal.clear(subject);
  }
  setback.add(work_.source.trouble_of(outcome.error()), work_.loop.now_us());
  if (setback.is_shown) work_.journal.raise(subject, setback.trouble);
}

Task<> Steward::follow_topics() {
  while (true) {
    const auto following = keepers_.of_topics.round();
    auto followed = co_await attempt(following);
    topics_ = followed ? std::make_shared<const FollowedTopics>(std::move(*followed)) : nullptr;
    note(of_topics_, "new topics and settings", followed ? Outcome<>() : unexpected(followed.error()));
    if (followed) contact_us_ = work_.loop.now_us();
    surveyed_.notify();
    const std::int64_t pause_us =
        followed ? work_.home.options.round_us : of_topics_.pause_us(work_.loop.now_us());
    co_await work_.loop.pause(pause_us);
  }
}

// It follows each round of the topics, which has just checked that the source is the right cluster.
Task<> Steward::follow_groups() {
  for (std::shared_ptr<const FollowedTopics> topics;;) {
    while (topics_ == nullptr || topics_ == topics) co_await surveyed_.wait();
    topics = topics_;
    std::vector<kafka_client::Group> groups;
    const Task<> copying = keepers_.copy_offsets(*topics, groups, false);
    const Outcome<> copied = co_await attempt(copying);
    note(of_groups_, "the offsets of groups", copied);
    groups_ = std::make_shared<const std::vector<kafka_client::Group>>(std::move(groups));
    surveyed_.notify();
  }
}

Task<> Steward::follow_jobs() {
  for (std::shared_ptr<const std::vector<kafka_client::Group>> groups;;) {
    while (topics_ == nullptr || groups_ == groups) co_await surveyed_.wait();
    groups = groups_;
    const auto topics = topics_;
    const std::int64_t began_us = work_.loop.now_us();
    const Task<> copying = keepers_.copy_jobs(*topics, *groups, false);
    const Outcome<> copied = co_await attempt(copying);
    note(of_jobs_, "the state of jobs", copied);
    // Deep queues must not keep their source busy.
    if (copied) co_await work_.loop.pause(work_.loop.now_us() - began_us);
  }
}

Task<> Steward::follow_companion(Companion& companion, Setback& setback) {
  for (std::shared_ptr<const FollowedTopics> topics;;) {
    while (topics_ == nullptr || topics_ == topics) co_await surveyed_.wait();
    topics = topics_;
    const Task<> copying = companion.copy(*topics, false);
    const Outcome<> copied = co_await attempt(copying);
    note(setback, companion.subject(), copied);
  }
}

void Steward::report(MirrorProgress& mirror, TopicsProgress& topics) const {
  mirror.state = contact_us_ < 0 && !promotion_ ? states::kStarting : states::kCopying;
  if (contact_us_ >= 0) mirror.contact_ms = (work_.loop.now_us() - contact_us_) / kMillisecondUs;
  const auto show = [&mirror](const Setback& setback) {
    if (!setback.is_shown) return;
    mirror.state = setback.trouble.state;
    mirror.reason = setback.trouble.reason;
  };
  std::ranges::for_each(of_companions_, show);
  for (const Setback* setback : {&of_jobs_, &of_groups_, &of_topics_}) show(*setback);
  std::vector<std::string> notes;
  keepers_.report(topics, notes);
  if (promotion_) promotion_->keepers().report(topics, notes);
  for (const std::string& one : notes) {
    if (mirror.notes.size() == kNotesMax)
      return mirror.notes.push_back(fmt::format("The mirror has {} notes in all.", notes.size()));
    if (std::ranges::count(mirror.notes, one) == 0)
      mirror.notes.push_back(short_text(as_utf8(one), kNoteBytesMax));
  }
}

}  // namespace kontiki::mirror
