#include "commands/sending/produce_pipe.h"

#include <algorithm>
#include <utility>

namespace kontiki::commands {
namespace {

constexpr std::size_t kPipedRequestsMax = 5;  // add() may begin one more
constexpr std::int32_t kPipedRequestMs = 30'000;
constexpr kafka_client::Wait kPipedAnswerWait(
    55'000);  // a quota may hold the request back before its timeout begins

}  // namespace

ProducePipe::ProducePipe(kafka_client::Client& client, std::int32_t node, const SendOptions& options,
                         coro::Signal& changed, Answered answered)
    : options_(options),
      changed_(changed),
      answered_(std::move(answered)),
      sent_(client.loop()),
      running_(run(client, node)) {
  running_.when_done([this] { changed_.notify(); });
}

bool ProducePipe::has_room() const {
  return link_ != nullptr && !is_over() && !link_->is_login_due() && in_flight_.size() < kPipedRequestsMax;
}

bool ProducePipe::is_over() const {
  return has_failed() ||
         (link_ != nullptr && in_flight_.empty() && (link_->is_closed() || link_->is_login_due()));
}

void ProducePipe::add(std::int32_t partition, Slice batch) {
  if (unsent_bytes_ + batch.size() > kPackedBytesMax) flush();
  unsent_bytes_ += batch.size();
  unsent_.push_back({partition, std::move(batch)});
}

void ProducePipe::flush() {
  if (unsent_.empty()) return;
  in_flight_.emplace_back();
  for (const auto& batch : unsent_) in_flight_.back().push_back(batch.index);
  kafka::ProduceRequest request;
  request.acks = options_.acks;
  request.timeout_ms = kPipedRequestMs;
  request.topic_data.push_back({options_.topic, std::exchange(unsent_, {})});
  unsent_bytes_ = 0;
  link_->send(request, version_);
  sent_.notify();
}

void ProducePipe::abandon() {
  while (!in_flight_.empty()) answer_oldest({}, kafka::ErrorCode::kNetworkException);
}

coro::Task<> ProducePipe::run(kafka_client::Client& client, std::int32_t node) {
  link_ = co_await client.take_link(node);
  version_ = co_await link_->version_of(kafka::ApiKey::kProduce);
  // Without idempotence, a batch that is sent again may be written twice.
  if (!options_.is_idempotent) link_->end_watch();
  while (true) {
    changed_.notify();
    while (in_flight_.empty()) co_await sent_.wait();
    if (options_.acks == 0) {
      co_await link_->drain();
      answer_oldest({}, kafka::ErrorCode::kNone);
    } else {
      auto response = co_await link_->receive<kafka::ProduceResponse>(version_, kPipedAnswerWait);
      answer_oldest(std::move(response), kafka::ErrorCode::kNetworkException);
    }
  }
}

void ProducePipe::answer_oldest(kafka::ProduceResponse response, kafka::ErrorCode otherwise) {
  using Answer = kafka::ProduceResponse::Partition;
  response.responses.resize(1);
  std::vector<Answer>& answers = response.responses.front().partition_responses;
  std::ranges::sort(answers, {}, &Answer::index);
  for (const std::int32_t partition : in_flight_.front()) {
    Answer missing;
    missing.index = partition;
    missing.error_code = otherwise;
    const auto found = std::ranges::lower_bound(answers, partition, {}, &Answer::index);
    answered_(found != answers.end() && found->index == partition ? *found : missing,
              response.throttle_time_ms > 0);
  }
  in_flight_.pop_front();
}

}  // namespace kontiki::commands
