#include "transaction/coordinator.h"

#include "base/check.h"
#include "base/limits.h"

#include <algorithm>
#include <iterator>
#include <limits>

namespace kontiki::transaction {
namespace {

// Producers get epochs below it, so that there is one more to fence each of them.
constexpr std::int16_t kEpochMax = std::numeric_limits<std::int16_t>::max();
constexpr std::int64_t kNextExpiriesMs = 1'000;  // when there are more, or no room is left
constexpr std::int64_t kUnusedMsMin = 900'000;   // for so long a producer may ask whether it has committed

}  // namespace

// ---- the lead -------------------------------------------------------------------------------------------

void Coordinator::become_leader(Term term, std::int64_t now_ms) {
  if (term <= newest_term_) return;  // given up before: commands of that time may still be on their way
  step_down();
  leader_term_ = newest_term_ = term;
  if (transactions_.started_term() == term) start_serving(now_ms);
}

void Coordinator::start_serving(std::int64_t now_ms) {
  serving_ = true;
  next_expiry_ms_ = now_ms + config_.expiry_interval_ms;
  for (const auto& [id, known] : transactions_.all()) {
    if (known.state != State::kOngoing && !is_decided(known.state)) continue;
    Live& live = live_[id];
    // Nobody is blamed for the time in which there was no coordinator.
    if (known.state == State::kOngoing) live.abort_ms = now_ms + known.timeout_ms;
    go_on(id, now_ms);
  }
}

void Coordinator::step_down() {
  for (auto& [id, live] : live_) {
    answer(live, Error::kNotCoordinator);
    for (const Waiting& waiting : live.waiting)
      answers_.push_back({.token = waiting.token, .error = Error::kNotCoordinator});
  }
  live_.clear();
  timers_.clear();
  in_flight_.clear();
  proposals_.clear();
  tellings_.clear();
  next_expiry_ms_ = kNever;
  leader_term_.reset();
  serving_ = false;
}

void Coordinator::applied(const Entry& entry, std::int64_t now_ms) {
  if (!leader_term_ || entry.header.term < *leader_term_) return;
  if (entry.header.term > *leader_term_) return step_down();
  if (entry.header.kind == EntryKind::kTermStart && !serving_) start_serving(now_ms);
  if (entry.header.kind != EntryKind::kCommand || !serving_) return;
  CHECK(!in_flight_.empty(), "a leader's commands are applied in the order in which it proposed them");
  const std::string id = std::move(in_flight_.front());
  in_flight_.pop_front();
  written(id, live_.at(id));
  go_on(id, now_ms);
}

// ---- one id ---------------------------------------------------------------------------------------------

bool Coordinator::Live::is_ending() const {
  return step == Step::kTelling && served && std::holds_alternative<EndRequest>(served->request);
}

bool Coordinator::Live::is_needed() const {
  return step != Step::kIdle || !waiting.empty() || abort_ms != kNever;
}

// What is due while a step is under way has its turn after it.
std::int64_t Coordinator::Live::deadline_ms() const {
  std::int64_t first_ms = step == Step::kIdle ? abort_ms : kNever;
  for (const Waiting& one : waiting) first_ms = std::min(first_ms, one.deadline_ms);
  return is_ending() ? std::min(first_ms, served->deadline_ms) : first_ms;
}

void Coordinator::go_on(const std::string& id, std::int64_t now_ms) {
  const auto at = live_.find(id);
  Live& live = at->second;
  while (live.step == Live::Step::kIdle) {
    const Transaction* known = transactions_.find(id);
    if (known != nullptr && is_decided(known->state)) {
      tell_end(id, live, *known);
    } else if (live.abort_ms <= now_ms) {
      abort(id, live, false, now_ms);
    } else if (!live.waiting.empty()) {
      live.served = std::move(live.waiting.front());
      live.waiting.pop_front();
      std::visit([&](const auto& request) { serve(request, live, now_ms); }, live.served->request);
    } else {
      break;
    }
  }
  settle(at);
}

void Coordinator::settle(AllLive::iterator at) {
  Live& live = at->second;
  const std::int64_t first_ms = live.deadline_ms();
  if (first_ms != live.wake_ms) {
    timers_.erase({live.wake_ms, at->first});
    live.wake_ms = first_ms;
    if (first_ms != kNever) timers_.emplace(first_ms, at->first);
  }
  if (!live.is_needed()) live_.erase(at);
}

void Coordinator::answer(Live& live, Error error, ProducerId producer, std::int16_t epoch) {
  if (!live.served) return;
  answers_.push_back({.token = live.served->token,
                      .error = error,
                      .is_old_news = !live.served->has_written,
                      .producer = producer,
                      .epoch = epoch});
  live.served.reset();
}

// ---- requests -------------------------------------------------------------------------------------------

void Coordinator::ask(RequestToken token, Request request, std::int64_t now_ms) {
  const std::string id = id_of(request);
  Error error = Error::kNone;
  if (!serving_)
    error = leader_term_ ? Error::kCoordinatorLoadInProgress : Error::kNotCoordinator;
  else if (transactions_.find(id) == nullptr && !live_.contains(id) &&
           (transactions_.all().size() + live_.size() >= limits::kTransactionalIdsMax ||
            transactions_.bytes() >= limits::kCoordinatorBytesMax)) {
    error = Error::kPolicyViolation;  // early by those that are in both
    next_expiry_ms_ = std::min(next_expiry_ms_, now_ms + kNextExpiriesMs);
  }
  if (error != Error::kNone) return answers_.push_back({.token = token, .error = error});
  live_[id].waiting.push_back({token, std::move(request), now_ms + config_.patience_ms});
  go_on(id, now_ms);
}

void Coordinator::serve(const InitRequest& request, Live& live, std::int64_t now_ms) {
  const Transaction* known = transactions_.find(request.id);
  if (known == nullptr)
    return put(request.id, live,
               {.producer = request.fresh, .epoch = 0, .timeout_ms = request.timeout_ms, .participants = {}},
               now_ms);
  const bool names_itself = request.producer != kNoProducer;
  const bool is_current = request.producer == known->producer && request.epoch == known->epoch;
  // It has not heard of the newest epoch. Whoever has begun something with that is another one.
  const bool is_last = names_itself && request.producer == known->last_producer &&
                       request.epoch == known->last_epoch && known->state != State::kOngoing;
  if (names_itself && !is_current && !is_last) return answer(live, Error::kProducerFenced);
  if (known->state == State::kOngoing) {
    // Whoever began it is gone, or gives it up. The request is served after that.
    const std::string id = request.id;
    live.waiting.push_front(std::move(*live.served));
    live.served.reset();
    return abort(id, live, is_current, now_ms);
  }
  if (is_last && known->epoch < kEpochMax) return answer(live, Error::kNone, known->producer, known->epoch);
  const bool is_used_up = known->epoch + 1 >= kEpochMax;
  put(request.id, live,
      {.producer = is_used_up ? request.fresh : known->producer,
       .epoch = static_cast<std::int16_t>(is_used_up ? 0 : known->epoch + 1),
       .last_producer = request.producer,
       .last_epoch = request.epoch,
       .timeout_ms = request.timeout_ms,
       .number = known->number,
       .participants = {}},
      now_ms);
}

Error Coordinator::check_producer(const std::string& id, ProducerId producer, std::int16_t epoch) const {
  const Transaction* known = transactions_.find(id);
  if (known == nullptr || known->producer != producer) return Error::kInvalidProducerIdMapping;
  return known->epoch == epoch ? Error::kNone : Error::kProducerFenced;
}

void Coordinator::serve(const AddRequest& request, Live& live, std::int64_t now_ms) {
  const Error error = check_producer(request.id, request.producer, request.epoch);
  if (error != Error::kNone) return answer(live, error);
  const Transaction& known = *transactions_.find(request.id);
  Transaction next = known;
  if (known.state != State::kOngoing) {
    next.state = State::kOngoing;
    ++next.number;
    next.begin_ms = now_ms + wall_ahead_.dating_ms;
  }
  next.participants.insert(request.participants.begin(), request.participants.end());
  if (next.participants.size() > limits::kTransactionParticipantsMax)
    return answer(live, Error::kPolicyViolation);
  if (next == known) return tell_beginning(request, live);
  if (known.state != State::kOngoing) live.abort_ms = now_ms + next.timeout_ms;
  put(request.id, live, std::move(next), now_ms);
}

void Coordinator::serve(const EndRequest& request, Live& live, std::int64_t now_ms) {
  const Error error = check_producer(request.id, request.producer, request.epoch);
  if (error != Error::kNone) return answer(live, error);
  const Transaction& known = *transactions_.find(request.id);
  if (known.state == State::kOngoing) {
    Transaction next = known;
    next.state = request.commits ? State::kPrepareCommit : State::kPrepareAbort;
    return put(request.id, live, std::move(next), now_ms);
  }
  // Asked again. Or what should have begun the very first one was refused, and librdkafka gives it up all the
  // same.
  const State same = request.commits ? State::kCompleteCommit : State::kCompleteAbort;
  const bool is_so = known.state == same || (known.state == State::kEmpty && !request.commits);
  answer(live, is_so ? Error::kNone : Error::kInvalidTxnState);
}

// ---- commands -------------------------------------------------------------------------------------------

void Coordinator::write(const std::string& id, Live& live, const Command& command) {
  live.step = Live::Step::kWriting;
  in_flight_.push_back(id);
  proposals_.push_back(encode(command));
}

void Coordinator::put(const std::string& id, Live& live, Transaction next, std::int64_t now_ms) {
  next.change_ms = now_ms + wall_ahead_.dating_ms;
  write(id, live, Put{id, std::move(next)});
}

// The producer gets no further with its epoch: it would go on with what it takes for the same transaction,
// and commit half of it. One that asks for it itself is told the new epoch.
void Coordinator::abort(const std::string& id, Live& live, bool keeps_producer, std::int64_t now_ms) {
  Transaction next = *transactions_.find(id);
  next.state = State::kPrepareAbort;
  next.last_producer = keeps_producer ? next.producer : kNoProducer;
  next.last_epoch = keeps_producer ? next.epoch : std::int16_t{-1};
  ++next.epoch;
  put(id, live, std::move(next), now_ms);
}

void Coordinator::written(const std::string& id, Live& live) {
  live.step = Live::Step::kIdle;
  if (live.served) live.served->has_written = true;
  const Transaction* known = transactions_.find(id);
  if (known == nullptr || known->state != State::kOngoing) {
    live.abort_ms = kNever;
    live.begun.clear();
  }
  if (!live.served) return;
  if (std::holds_alternative<InitRequest>(live.served->request))
    answer(live, Error::kNone, known->producer, known->epoch);
  else if (const auto* add = std::get_if<AddRequest>(&live.served->request))
    tell_beginning(*add, live);
}

// ---- participants ---------------------------------------------------------------------------------------

void Coordinator::tell_beginning(const AddRequest& request, Live& live) {
  std::set<LogId> missing;
  std::ranges::set_difference(request.participants, live.begun, std::inserter(missing, missing.end()));
  if (missing.empty()) return answer(live, Error::kNone);
  tell(request.id, live, TransactionEvent::Kind::kBegin, std::move(missing));
}

void Coordinator::tell_end(const std::string& id, Live& live, const Transaction& known) {
  const bool commits = known.state == State::kPrepareCommit;
  tell(id, live, commits ? TransactionEvent::Kind::kCommit : TransactionEvent::Kind::kAbort,
       known.participants);
}

void Coordinator::tell(const std::string& id, Live& live, TransactionEvent::Kind kind,
                       std::set<LogId> participants) {
  const Transaction& known = *transactions_.find(id);
  live.step = Live::Step::kTelling;
  const TransactionEvent event{.kind = kind,
                               .producer = known.producer,
                               .epoch = known.epoch,
                               .number = known.number,
                               .coordinator_epoch = leader_epoch_of(*leader_term_)};
  tellings_.push_back({.id = id,
                       .event = event,
                       .participants = std::move(participants),
                       .patience_ms = event.is_begin() ? config_.patience_ms : kNever});
}

void Coordinator::told(const Telling& telling, bool all, std::int64_t now_ms) {
  const auto at = live_.find(telling.id);
  if (at == live_.end() || at->second.step != Live::Step::kTelling) return;
  Live& live = at->second;
  live.step = Live::Step::kIdle;
  if (telling.event.is_begin()) {
    if (all) live.begun.insert(telling.participants.begin(), telling.participants.end());
    answer(live, all ? Error::kNone : Error::kConcurrentTransactions);
  } else if (all) {
    answer(live, Error::kNone);
    Transaction next = *transactions_.find(telling.id);
    next.state = next.state == State::kPrepareCommit ? State::kCompleteCommit : State::kCompleteAbort;
    next.participants.clear();
    put(telling.id, live, std::move(next), now_ms);
  }
  go_on(telling.id, now_ms);
}

// ---- time -----------------------------------------------------------------------------------------------

std::int64_t Coordinator::next_deadline_ms() const {
  return timers_.empty() ? next_expiry_ms_ : std::min(next_expiry_ms_, timers_.begin()->first);
}

void Coordinator::tick(std::int64_t now_ms) {
  if (!serving_) return;
  while (!timers_.empty() && timers_.begin()->first <= now_ms) {
    const std::string id = timers_.begin()->second;
    Live& live = live_.at(id);
    // What is decided stays so, however long it takes until all participants know.
    if (live.is_ending() && live.served->deadline_ms <= now_ms) answer(live, Error::kNone);
    std::erase_if(live.waiting, [&](const Waiting& waiting) {
      if (waiting.deadline_ms > now_ms) return false;
      answers_.push_back({.token = waiting.token, .error = Error::kConcurrentTransactions});
      return true;
    });
    go_on(id, now_ms);
  }
  if (next_expiry_ms_ <= now_ms) expire_ids(now_ms);
}

void Coordinator::expire_ids(std::int64_t now_ms) {
  next_expiry_ms_ = now_ms + config_.expiry_interval_ms;
  const std::int64_t wall_ms = now_ms + wall_ahead_.expiring_ms;
  // Some programs take a new id every few seconds. A producer whose id is forgotten gets no further.
  const std::size_t room =
      limits::kTransactionalIdsMax - std::min(limits::kTransactionalIdsMax, transactions_.all().size());
  const std::int64_t unused_ms = std::max(
      kUnusedMsMin, config_.id_expiration_ms / static_cast<std::int64_t>(limits::kTransactionalIdsMax) *
                        static_cast<std::int64_t>(room));
  std::size_t left = limits::kExpiriesAtOnce;
  for (const auto& [id, known] : transactions_.all()) {
    if (live_.contains(id) || wall_ms - known.change_ms < unused_ms) continue;
    write(id, live_[id], Remove{id});
    if (--left != 0) continue;
    next_expiry_ms_ = now_ms + kNextExpiriesMs;
    break;
  }
}

}  // namespace kontiki::transaction
