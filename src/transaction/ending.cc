// Coordinator: a transaction is committed or aborted, by its producer or for it. The producer is answered when all
// participants have logged the end, so that consumers find what was committed; or at its deadline, since the decision stays.

#include "base/check.h"
#include "transaction/coordinator.h"
#include "transaction/reservation.h"

namespace kontiki::transaction {
namespace {

bool has_ended(const Transaction& known, bool commits) {
  return commits ? known.state == State::kPrepareCommit || known.state == State::kCompleteCommit
                 : known.state == State::kPrepareAbort || known.state == State::kCompleteAbort;
}

// `keeps_producer`: a request with the epoch before can get the new one.
void raise_epoch(Transaction& next, bool keeps_producer) {
  next.last_producer = keeps_producer ? next.producer : kNoProducer;
  next.last_epoch = keeps_producer ? next.epoch : std::int16_t{-1};
  ++next.epoch;
}

// The participants get the end under the old producer id, with kEpochMax.
void renew_producer(Transaction& next, ProducerId fresh) {
  CHECK(fresh != kNoProducer, "a request with the last epoch brings a fresh producer id");
  next.earlier = ending_of(next);
  next.producer = fresh;
  next.epoch = 0;
}

}  // namespace

void Coordinator::serve(const EndRequest& request, Live& live, std::int64_t now_ms) {
  const Transaction* known = find(request.id);
  const bool has_last_epoch =
      known != nullptr && known->is_version2 && is_last_epoch(*known, request.producer, request.epoch);
  if (request.is_version2 && has_last_epoch) return repeat_end(request, live, now_ms);
  const Error error = check_producer(request.id, request.producer, request.epoch);
  if (error != Error::kNone) return answer(live, error);
  request.is_version2 ? end_in_version2(request, live, now_ms) : end_in_version1(request, live, now_ms);
}

void Coordinator::end_in_version1(const EndRequest& request, Live& live, std::int64_t now_ms) {
  const Transaction& known = *find(request.id);
  if (known.state == State::kOngoing) {
    if (live.is_ending) return;
    Transaction next = known;
    next.earlier.reset();
    next.state = request.commits ? State::kPrepareCommit : State::kPrepareAbort;
    if (known.is_version2) next.last_producer = kNoProducer;  // no EndTxn of version 2 repeats this one
    return put(request.id, live, std::move(next), now_ms);
  }
  // The epoch stays, and this producer may write again without asking here. A partition that lacked the end
  // would take that batch into the old transaction.
  if (known.is_version2 && live.is_ending) return;
  if (has_ended(known, request.commits) && live.is_ending && now_ms < live.served->deadline_ms) return;
  // Asked again. Or what should have begun the very first one was refused, and librdkafka gives it up all the
  // same.
  const bool is_so = has_ended(known, request.commits) || (known.state == State::kEmpty && !request.commits);
  answer(live, is_so ? Error::kNone : Error::kInvalidTxnState);
}

// An abort succeeds without an open transaction, too: the producer cannot know whether a failed Produce began one.
void Coordinator::end_in_version2(const EndRequest& request, Live& live, std::int64_t now_ms) {
  Transaction next = *find(request.id);
  const bool is_open = next.state == State::kOngoing;
  if (request.commits && !is_open) return answer(live, Error::kInvalidTxnState);
  if (live.is_ending) return;
  next.earlier.reset();
  if (is_open) {
    next.state = request.commits ? State::kPrepareCommit : State::kPrepareAbort;
  } else {
    next.state = State::kCompleteAbort;
    next.participants.clear();
  }
  next.is_version2 = true;
  raise_epoch(next, true);
  if (next.epoch == kEpochMax) renew_producer(next, request.fresh);
  if (request.may_reserve && live.is_prompt && can_reserve_after(next)) {
    live.reserving = next;
    next = reservation_after(next, now_ms + wall_ahead_.dating_ms);
  }
  put(request.id, live, std::move(next), now_ms);
}

// The request has the epoch before the newest end, which was its own or that of a timeout.
void Coordinator::repeat_end(const EndRequest& request, Live& live, std::int64_t now_ms) {
  const Transaction& known = *find(request.id);
  if (known.state == State::kOngoing && !is_reservation(known)) return answer(live, Error::kProducerFenced);
  const bool is_so = has_reserved(known, request.epoch) ? request.commits : has_ended(known, request.commits);
  // Kafka Streams recovers from a fenced commit, but not from kInvalidTxnState.
  if (!is_so) return answer(live, request.commits ? Error::kProducerFenced : Error::kInvalidTxnState);
  if (live.is_ending && now_ms < live.served->deadline_ms) return;
  if (known.epoch < kEpochMax) return answer(live, Error::kNone, known.producer, known.epoch);
  // The coordinator aborted with the last epoch, and had no fresh producer id.
  if (live.is_ending) return;
  Transaction next = known;
  next.state = State::kCompleteAbort;
  next.participants.clear();
  renew_producer(next, request.fresh);
  put(request.id, live, std::move(next), now_ms);
}

// The producer gets no further with its epoch: it would go on with what it takes for the same transaction,
// and commit half of it. One that asks for it itself is told the new epoch.
void Coordinator::abort(const std::string& id, Live& live, bool keeps_producer, std::int64_t now_ms) {
  Transaction next = *find(id);
  if (keeps_producer && is_reservation(next))
    ++next.epoch;  // see is_last_epoch()
  else
    raise_epoch(next, keeps_producer);
  next.state = State::kPrepareAbort;
  next.earlier.reset();
  put(id, live, std::move(next), now_ms);
}

void Coordinator::complete(const std::string& id, Live& live, std::int64_t now_ms) {
  Transaction next = *find(id);
  next.earlier.reset();
  next.state = next.state == State::kPrepareCommit ? State::kCompleteCommit : State::kCompleteAbort;
  next.participants.clear();
  put(id, live, std::move(next), now_ms);
}

}  // namespace kontiki::transaction
