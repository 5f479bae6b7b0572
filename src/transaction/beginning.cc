// Coordinator: participants are added to a transaction, which begins with the first of them.

#include "base/limits.h"
#include "transaction/coordinator.h"

#include <algorithm>

namespace kontiki::transaction {

void Coordinator::serve(const AddRequest& request, Live& live, std::int64_t now_ms) {
  const Error error = check_producer(request.id, request.producer, request.epoch);
  if (error != Error::kNone) return answer(live, error);
  if (live.is_ending) return;
  const Transaction& known = *transactions_.find(request.id);
  const auto takes_part = [&known](LogId log_id) { return known.participants.contains(log_id); };
  const bool is_added = known.state == State::kOngoing && (known.is_version2 || !request.is_version2) &&
                        std::ranges::all_of(request.participants, takes_part);
  if (is_added) return tell_beginning(request, live);
  if (request.way == AddRequest::Way::kCheck) return answer(live, Error::kInvalidTxnState);
  add(request, live, now_ms);
}

void Coordinator::add(const AddRequest& request, Live& live, std::int64_t now_ms) {
  Transaction next = *transactions_.find(request.id);
  if (next.state != State::kOngoing) {
    next.earlier.reset();
    next.state = State::kOngoing;
    ++next.number;
    next.participants.clear();
    next.begin_ms = now_ms + wall_ahead_.dating_ms;
    next.is_version2 = false;
  }
  next.is_version2 = next.is_version2 || request.is_version2;
  next.participants.insert(request.participants.begin(), request.participants.end());
  if (next.participants.size() > limits::kTransactionParticipantsMax)
    return answer(live, Error::kPolicyViolation);
  // In version 2 each broker asks for its own partitions. One command serves all that wait in a row.
  for (const Waiting& waiting : live.waiting) {
    const auto* other = std::get_if<AddRequest>(&waiting.request);
    if (other == nullptr || other->producer != request.producer || other->epoch != request.epoch ||
        other->way != request.way ||
        next.participants.size() + other->participants.size() > limits::kTransactionParticipantsMax)
      break;
    next.participants.insert(other->participants.begin(), other->participants.end());
  }
  put(request.id, live, std::move(next), now_ms);
}

void Coordinator::tell_beginning(const AddRequest& request, Live& live) {
  const Transaction& known = *transactions_.find(request.id);
  const TransactionEvent beginning{.kind = TransactionEvent::Kind::kBegin,
                                   .producer = known.producer,
                                   .epoch = known.epoch,
                                   .number = known.number,
                                   .coordinator_epoch = leader_epoch_of(*leader_term_)};
  std::set<LogId> missing;
  if (request.way == AddRequest::Way::kBeforeAnswer)
    for (const LogId log_id : request.participants)
      if (!live.begun.contains(log_id)) missing.insert(log_id);
  if (missing.empty()) {
    answer(live, Error::kNone);
    answers_.back().beginning = beginning;
    return;
  }
  live.step = Live::Step::kTelling;
  tellings_.push_back({request.id, beginning, std::move(missing), config_.patience_ms});
}

}  // namespace kontiki::transaction
