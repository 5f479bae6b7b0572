#include "commands/sending/batch_stream.h"

#include "base/check.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::commands {
namespace {

constexpr std::int64_t kLeadersLifetimeUs = 30 * coro::kSecondUs;

// Kafka may give the reason only with the record that has caused the refusal.
std::string reason_in(const kafka::ProduceResponse::Partition& answer) {
  const bool names_record =
      !answer.record_errors.empty() && answer.record_errors.front().batch_index_error_message;
  return (names_record ? answer.record_errors.front().batch_index_error_message : answer.error_message)
      .value_or("");
}

std::string silent_broker_text(std::int32_t node) {
  return fmt::format("broker {} has not answered", node);
}

}  // namespace

BatchStream::BatchStream(Session& session, BatchBuffer& buffer, const kafka_client::TopicRef& topic,
                         SendOptions options)
    : session_(session),
      buffer_(buffer),
      options_(std::move(options)),
      codec_(codec_of_flag(options_.compression)),
      changed_(session.loop()),
      stuck_(session.loop()) {
  if (!options_.is_idempotent) producer_.emplace();
  set_leaders(topic);
}

void BatchStream::run(const std::stop_token& stop) {
  const std::stop_callback on_stop(stop, [this] { wake(); });
  const coro::Task<> following = follow_leaders();
  const auto ended = session_.wait(send_until(stop));
  CHECK(ended.has_value(), "a failure is the outcome of a batch");
}

void BatchStream::wake() {
  session_.loop().executor.post([this] { changed_.notify(); });
}

coro::Task<> BatchStream::send_until(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const std::int64_t next_us = advance();
    co_await changed_.wait_until(next_us);
  }
}

// ---- leaders and the producer id ------------------------------------------------------------------------

coro::Task<> BatchStream::follow_leaders() {
  kafka_client::Client& client = session_.client();
  const coro::Problem passing = kafka_client::unanswered(kafka_client::kAnyBroker).error();
  std::int64_t since_us = client.loop().now_us();
  while (true) {
    if (!has_stuck_route()) {
      co_await stuck_.wait_until(client.loop().now_us() + kLeadersLifetimeUs);
      since_us = client.loop().now_us();
    }
    co_await client.before_next_try(passing, since_us, INT64_MAX);
    // An idle producer does not bring a deleted topic back.
    const auto finding =
        has_stuck_route() ? client.topic_or_new(options_.topic) : client.topic(options_.topic);
    const auto topic = co_await attempt(finding);
    lookup_failure_ = topic ? "" : failure_of(topic.error()).message;
    if (topic) set_leaders(*topic);
  }
}

void BatchStream::set_leaders(const kafka_client::TopicRef& topic) {
  for (const PartitionInfo& partition : info_of(*topic).partitions) {
    Route& route = routes_[partition.id];
    // The new leader has not been asked for the batches that wait, so it must not be blamed for their timeout.
    if (route.leader != partition.leader && route.leader >= 0 && !route.window.is_empty() &&
        route.failure.empty() && producer_)
      route.failure = silent_broker_text(route.leader);
    if (std::exchange(route.leader, partition.leader) != partition.leader) route.paused_until_us = 0;
  }
  buffer_.spread_over(topic);
  changed_.notify();
}

bool BatchStream::has_stuck_route() const {
  return std::ranges::any_of(routes_, [](const auto& one) { return one.second.is_stuck(); });
}

// Returns false until the id has come.
bool BatchStream::ensure_producer(const Route& route) {
  if (producer_ && !route.window.has_used_up(producer_->id)) return true;
  if (!fetching_producer_ || fetching_producer_->is_done()) fetching_producer_ = fetch_producer();
  return false;
}

coro::Task<> BatchStream::fetch_producer() {
  kafka_client::Client& client = session_.client();
  auto step = [&]() -> coro::Task<ProducerStamp> {
    auto asked = co_await attempt(kafka_client::ask_for_producer(client, options_.topic));
    if (!asked && !kafka_client::is_unanswered(asked.error()))
      producer_failure_ = kafka::to_string(asked.error().error);
    co_return co_await std::move(asked);
  };
  producer_failure_ = "no broker has answered";
  co_await client.loop().pause(0);  // advance() ends first, so that it notices the result
  const auto fetching = client.insist(step, INT64_MAX);
  const auto producer = co_await attempt(fetching);
  if (producer)
    producer_ = *producer;
  else
    fatal_ = producer.error();
  changed_.notify();
}

// ---- batches --------------------------------------------------------------------------------------------

std::int64_t BatchStream::advance() {
  now_us_ = session_.loop().now_us();
  remove_ended_pipes();
  auto taken =
      buffer_.take([this](std::int32_t partition) { return routes_[partition].window.wants_batch(); });
  for (auto& [partition, batch] : taken.batches) routes_[partition].window.add(std::move(batch));
  for (auto& [partition, route] : routes_)
    if (route.failure.empty() && accepting_.contains(route.leader)) route.advanced_us = now_us_;
  accepting_.clear();
  const bool has_given_up = give_up_late_batches();
  const auto trouble = session_.dialer().trouble();
  buffer_.report(std::exchange(outcomes_, {}),
                 {.is_broken = fatal_.has_value(),
                  .was_throttled = was_throttled_,
                  .refused_login = trouble && trouble->kind == Trouble::Kind::kLogin ? trouble->text : ""});
  const bool has_sent = send_batches();
  if (has_stuck_route()) stuck_.notify();
  const auto is_over = [](const auto& one) { return one.second.is_over(); };
  if (has_sent || has_given_up || std::ranges::any_of(pipes_, is_over)) return now_us_;

  std::int64_t next_us = taken.lingers ? now_us_ + options_.linger_ms * coro::kMillisecondUs : INT64_MAX;
  for (const auto& [partition, route] : routes_) {
    if (route.window.is_empty()) continue;
    next_us = std::min(next_us, deadline_us(route));
    if (route.paused_until_us > now_us_) next_us = std::min(next_us, route.paused_until_us);
  }
  return next_us;
}

void BatchStream::remove_ended_pipes() {
  for (auto at = pipes_.begin(); at != pipes_.end();) {
    auto& [node, pipe] = *at;
    if (!pipe.is_over()) {
      ++at;
      continue;
    }
    if (pipe.has_failed()) {
      if (coro::Problem problem = pipe.take_problem(); !problem.passes()) fatal_ = std::move(problem);
      const auto trouble = session_.dialer().trouble_with(node);
      const std::string failure =
          trouble ? fmt::format("broker {}: {}", node, trouble->text) : silent_broker_text(node);
      for (auto& [partition, route] : routes_)
        if (route.leader == node && !route.window.is_empty()) pause_route(route, failure);
    }
    pipe.abandon();
    // With acks=0, a closed connection is the only sign of a new leader.
    stuck_.notify();
    at = pipes_.erase(at);
  }
}

// A link may become slow when much is queued. A batch that only waits for its turn on that link does not time out.
std::int64_t BatchStream::deadline_us(const Route& route) const {
  return std::max(route.window.oldest_us(), route.advanced_us) + options_.timeout_ms * coro::kMillisecondUs;
}

bool BatchStream::give_up_late_batches() {
  const std::size_t before = outcomes_.size();
  for (auto& [partition, route] : routes_) {
    while (!route.window.is_empty() && (fatal_ || deadline_us(route) <= now_us_)) {
      if (route.window.has_in_flight()) pipes_.extract(route.sent_to).mapped().abandon();
      outcomes_.push_back(fatal_ ? route.window.give_up(fatal_->error, failure_of(*fatal_).message)
                                 : route.window.give_up(kafka::ErrorCode::kRequestTimedOut,
                                                        reason_for_timeout(partition, route)));
    }
  }
  return outcomes_.size() > before;
}

std::string BatchStream::reason_for_timeout(std::int32_t partition, const Route& route) const {
  if (route.leader < 0)
    return lookup_failure_.empty() ? fmt::format("partition {} has no leader", partition) : lookup_failure_;
  if (!route.failure.empty()) return route.failure;
  return producer_ ? silent_broker_text(route.leader) : "cannot get a producer id: " + producer_failure_;
}

bool BatchStream::is_sendable(const Route& route) const {
  const bool waits_for_old_leader = route.window.has_in_flight() && route.sent_to != route.leader;
  return route.window.can_send() && route.leader >= 0 && route.paused_until_us <= now_us_ &&
         !waits_for_old_leader;
}

// Sends one batch of each partition at most. The oldest go first, since a pipe may lack room for all.
bool BatchStream::send_batches() {
  std::vector<std::pair<std::int64_t, std::int32_t>> sendable;
  for (const auto& [partition, route] : routes_)
    if (is_sendable(route)) sendable.emplace_back(route.window.next_us(), partition);
  std::ranges::sort(sendable);
  bool has_sent = false;
  for (const auto& [since_us, partition] : sendable) {
    Route& route = routes_[partition];
    ProducePipe& pipe = pipe_to(route.leader);
    if (!ensure_producer(route) || !pipe.has_room()) continue;
    route.sent_to = route.leader;
    pipe.add(partition, route.window.send(*producer_, codec_).next().batch);
    has_sent = true;
  }
  for (auto& [node, pipe] : pipes_) pipe.flush();
  return has_sent;
}

ProducePipe& BatchStream::pipe_to(std::int32_t node) {
  const auto on_answer = [this](const kafka::ProduceResponse::Partition& answer, bool is_throttled) {
    was_throttled_ |= is_throttled;
    answered(answer);
  };
  return pipes_.try_emplace(node, session_.client(), node, options_, changed_, on_answer).first->second;
}

void BatchStream::answered(const kafka::ProduceResponse::Partition& answer) {
  Route& route = routes_[answer.index];
  const std::string reason = reason_in(answer);
  if (auto settled = route.window.answered(answer.error_code, reason)) {
    if (settled->error == kafka::ErrorCode::kNone) accepting_.insert(route.sent_to);
    outcomes_.push_back(std::move(*settled));
    route.failing_since_us.reset();
    route.failure.clear();
  } else if (answer.error_code == kafka::ErrorCode::kNetworkException) {
    pause_route(route, route.failure);  // an earlier refusal says more
  } else if (kafka_client::BatchWindow::passes(answer.error_code)) {
    pause_route(route, fmt::format("the last refusal was {}{}{}", kafka::to_string(answer.error_code),
                                   reason.empty() ? "" : ": ", reason));
  }
}

void BatchStream::pause_route(Route& route, std::string failure) const {
  route.failure = std::move(failure);
  const std::int64_t now_us = session_.loop().now_us();
  if (route.paused_until_us > now_us) return;  // the batches in flight fail together
  if (!route.failing_since_us) route.failing_since_us = now_us;
  route.paused_until_us = now_us + kafka_client::retry_pause_us(*route.failing_since_us, now_us);
}

}  // namespace kontiki::commands
