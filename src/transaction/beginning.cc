// Coordinator: participants are added to a transaction, which begins with the first of them.

#include "base/limits.h"
#include "transaction/coordinator.h"
#include "transaction/reservation.h"

#include <algorithm>

namespace kontiki::transaction {

void Coordinator::serve(const AddRequest& request, Live& live, std::int64_t now_ms) {
  const Error error = check_producer(request.id, request.producer, request.epoch);
  if (error != Error::kNone) return answer(live, error);
  if (live.is_ending) return;
  const Transaction& known = *find(request.id);
  const auto takes_part = [&known](LogId log_id) { return known.participants.contains(log_id); };
  const bool is_added = known.state == State::kOngoing && (known.is_version2 || !request.is_version2) &&
                        std::ranges::all_of(request.participants, takes_part);
  // The reservation of an earlier leader is written anew, and the transaction's time counts from then.
  if (is_added && !is_reservation(known)) return tell_beginning(request, live);
  if (!is_added && request.way == AddRequest::Way::kCheck) return answer(live, Error::kInvalidTxnState);
  add(request, live, now_ms);
}

void Coordinator::add(const AddRequest& request, Live& live, std::int64_t now_ms) {
  Transaction next = *find(request.id);
  const bool begins = next.state != State::kOngoing || is_reservation(next);
  if (begins) next.begin_ms = now_ms + wall_ahead_.dating_ms;
  if (next.state != State::kOngoing) {
    live.is_prompt = is_decided(next.state);
    next.state = State::kOngoing;
    ++next.number;
    next.participants.clear();
    next.is_version2 = false;
  }
  next.earlier.reset();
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
  if (live.actual && covers(*transactions_.find(request.id), next))
    return use_reservation(request, live, std::move(next), now_ms);
  if (begins) live.abort_ms = kNever;
  put(request.id, live, std::move(next), now_ms);
}

// The answer needs no confirmation of the lead, since each later leader ends the transaction in these participants.
void Coordinator::use_reservation(const AddRequest& request, Live& live, Transaction open,
                                  std::int64_t now_ms) {
  live.complete_ms = kNever;
  live.abort_ms = std::min(live.abort_ms, now_ms + open.timeout_ms);
  live.actual = std::move(open);
  if (live.served) live.served->has_written = true;
  tell_beginning(request, live);
}

void Coordinator::tell_beginning(const AddRequest& request, Live& live) {
  const Transaction& known = *find(request.id);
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
