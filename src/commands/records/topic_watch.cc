#include "commands/records/topic_watch.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::commands {
namespace {

constexpr std::chrono::milliseconds kWatchPeriod(1000);
constexpr std::chrono::milliseconds kAwaitedWatchPeriod(100);
constexpr std::int64_t kWatchWaitUs = 3000;
constexpr std::int64_t kWatchStepUs = 200;

coro::Task<> until_answered(const coro::Loop& loop, const coro::Task<kafka_client::TopicRef>& asking,
                            std::int64_t patience_us) {
  const std::int64_t until_us = loop.now_us() + patience_us;
  while (!asking.is_done() && loop.now_us() < until_us) co_await loop.pause(kWatchStepUs);
}

coro::Task<kafka_client::TopicRef> insist_on_topic(kafka_client::Client& client, const std::string& topic) {
  auto step = [&] { return client.current_topic(topic); };
  co_return co_await client.insist(step);
}

}  // namespace

TopicWatch::TopicWatch(Session& session, std::string topic) : session_(session), topic_(std::move(topic)) {
  static_cast<void>(look_now(kReachUs));  // without an answer, a later look learns the id
}

bool TopicWatch::is_due(bool is_awaited) const {
  return std::chrono::steady_clock::now() - looked_at_ >=
         (is_awaited || is_asking() ? kAwaitedWatchPeriod : kWatchPeriod);
}

Outcome<TopicWatch::Seen> TopicWatch::look() {
  if (!asking_) asking_.emplace(session_.client().current_topic(topic_));
  return await_answer(kWatchWaitUs);
}

Outcome<TopicWatch::Seen> TopicWatch::look_now(std::int64_t patience_us) {
  asking_.reset();
  asking_.emplace(insist_on_topic(session_.client(), topic_));
  return await_answer(patience_us);
}

Outcome<TopicWatch::Seen> TopicWatch::await_answer(std::int64_t patience_us) {
  if (!asking_) return Seen::kNoAnswer;
  static_cast<void>(session_.wait(until_answered(session_.loop(), *asking_, patience_us)));
  looked_at_ = std::chrono::steady_clock::now();
  if (!asking_->is_done()) return Seen::kNoAnswer;
  const auto answer = asking_->outcome();
  asking_.reset();
  if (!answer) return answer.error().code == coro::Code::kNoTopic ? Seen::kDeleted : Seen::kNoAnswer;
  const std::optional<Uuid> id = info_of(**answer).id;
  if (!id_) id_ = id;
  if (!id || id == id_) return Seen::kSame;
  return failed(
      ExitCode::kNotFound,
      fmt::format("topic '{}' was deleted and created again, so messages of the new topic may have been "
                  "skipped; run the command again to read it",
                  topic_));
}

}  // namespace kontiki::commands
