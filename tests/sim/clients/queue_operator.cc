#include "sim/clients/queue_operator.h"

#include "kafka/messages/list_delayed.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::sim {
namespace {

constexpr std::uint64_t kOperatorPauseUs = 600'000;  // at most
constexpr std::int64_t kOperatorRetryUs = 100'000;

}  // namespace

QueueOperator::QueueOperator(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed,
                             Watch& watch, Options options)
    : client_(node, std::move(bootstrap), seed,
              [this](const std::string& what) { watch_.garbled("queue operator", what); }),
      watch_(watch),
      options_(std::move(options)) {
  client_.follow(options_.topic);
}

template <class Request, class Then>
void QueueOperator::insist(const Request& request, Then then) {
  const auto again = [this, request, then] {
    client_.refresh([] {});
    client_.executor().schedule(kOperatorRetryUs, [this, request, then] { insist(request, then); });
  };
  Wire* wire = client_.wire_to(client_.place(request.topic, request.partition).leader);
  if (wire == nullptr) return again();
  if (client_.prng().chance(1, 4)) wire->call<Request>(request, 0, kAnswerTimeoutUs, [](const auto&) {});
  wire->call<Request>(request, 0, kAnswerTimeoutUs, [this, again, then](const auto& response) {
    using enum kafka::ErrorCode;
    const kafka::ErrorCode error = response ? response->error_code : kNetworkException;
    if (error == kNone || error == kResourceNotFound) return then(*response);
    if (!kafka::is_retriable(error))
      watch_.judge("queue operator", fmt::format("{}: told {}", options_.topic, kafka::to_string(error)));
    again();
  });
}

void QueueOperator::next() {
  busy_ = false;
  client_.executor().schedule(static_cast<std::int64_t>(client_.prng().below(kOperatorPauseUs)), [this] {
    if (finishing_) return;
    busy_ = true;
    const auto partition =
        static_cast<std::int32_t>(client_.prng().below(static_cast<std::uint64_t>(options_.partitions)));
    options_.job == Job::kCancel ? list(partition) : look_at_letters(partition);
  });
}

// Mostly the record that is due next, at the moment when it is due, so that the cancellation races with its move.
void QueueOperator::list(std::int32_t partition) {
  kafka::ListDelayedRequest listing;
  listing.topic = options_.topic;
  listing.partition = partition;
  listing.records_max = client_.prng().chance(2, 3) ? 1 : 50;
  insist(listing, [this, partition](const kafka::ListDelayedResponse& page) {
    if (page.records.empty()) return next();
    const auto& record = page.records[client_.prng().below(page.records.size())];
    // Retention may take a record that is copied while the page is read.
    if (!record.id) return next();
    kafka::CancelDelayedRequest request;
    request.topic = options_.topic;
    request.partition = partition;
    request.token = static_cast<std::int64_t>(client_.prng().next() | 1);
    if (client_.prng().chance(1, 2))
      request.id = record.id;
    else
      request.offset = record.offset;
    const std::int64_t wait_ms =
        record.due_ms - client_.wall_ms() - static_cast<std::int64_t>(client_.prng().below(20));
    client_.executor().schedule(
        std::clamp<std::int64_t>(wait_ms, 0, 500) * 1000,
        [this, request, id = std::string(record.id->text())] { cancel(request, id); });
  });
}

void QueueOperator::cancel(const kafka::CancelDelayedRequest& request, const std::string& id) {
  insist(request, [this, request, id](const kafka::CancelDelayedResponse& answer) {
    watch_.note(fmt::format("queue operator: {} records with the id {} are cancelled", answer.cancelled, id));
    for (std::int32_t i = 0; i < answer.cancelled; ++i) watch_.judge("delays", watch_.moved.cancelled(id));
    if (!client_.prng().chance(1, 4)) return next();
    kafka::CancelDelayedRequest another = request;
    another.token = static_cast<std::int64_t>(client_.prng().next() | 1);
    cancel(another, id);
  });
}

void QueueOperator::look_at_letters(std::int32_t partition) {
  kafka::RedriveDeadLettersRequest request;
  request.topic = options_.topic;
  request.partition = partition;
  request.target_topic = options_.target;
  request.drops = client_.prng().chance(1, 4);
  request.count_max = static_cast<std::int32_t>(1 + client_.prng().below(12));
  request.validate_only = true;
  insist(request, [this, request](const kafka::RedriveDeadLettersResponse& answer) {
    // DeleteRecords has taken the record of the first letter, so that one can only be dropped.
    const bool is_stuck = answer.count == 0 && answer.refused_offset >= 0;
    if (answer.count == 0 && !is_stuck) return next();
    const std::int64_t count = is_stuck ? 1 : answer.count;
    kafka::RedriveDeadLettersRequest real = request;
    real.drops |= is_stuck;
    real.validate_only = false;
    real.count_max = -1;
    real.end_offset = is_stuck ? answer.refused_offset + 1 : answer.next_offset;
    watch_.judge("redrive", watch_.moved.taking_letters(real.partition, real.end_offset - count,
                                                        real.end_offset, real.drops));
    if (count < 3 || client_.prng().chance(1, 2)) return redrive(real);
    // One letter goes first, and leaves a gap.
    kafka::RedriveDeadLettersRequest chosen = real;
    chosen.offsets = {real.end_offset - 2};
    insist(chosen, [this, real](const kafka::RedriveDeadLettersResponse&) { redrive(real); });
  });
}

void QueueOperator::redrive(const kafka::RedriveDeadLettersRequest& request) {
  insist(request, [this, end = request.end_offset](const kafka::RedriveDeadLettersResponse& answer) {
    if (answer.next_offset != end)
      watch_.judge("redrive", fmt::format("the letters below {} were asked for, and those below {} are done",
                                          end, answer.next_offset));
    next();
  });
}

}  // namespace kontiki::sim
