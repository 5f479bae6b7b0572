#include "transaction/coordinator.h"

#include "base/check.h"
#include "base/limits.h"
#include "transaction/reservation.h"

#include <algorithm>

namespace kontiki::transaction {
namespace {

constexpr std::int64_t kNextExpiriesMs = 1'000;  // when there are more, or no room is left
constexpr std::int64_t kUnusedMsMin = 900'000;   // for so long a producer may ask whether it has committed

}  // namespace

// ---- the lead -------------------------------------------------------------------------------------------

void Coordinator::become_leader(Term term, std::int64_t now_ms, ProducerId lost_below) {
  if (term <= newest_term_) return;  // given up before: commands of that time may still be on their way
  step_down();
  leader_term_ = newest_term_ = term;
  lost_below_ = lost_below;
  if (transactions_.started_term() == term) start_serving(now_ms);
}

void Coordinator::start_serving(std::int64_t now_ms) {
  serving_ = true;
  // The time of the next look for expired ids outlasts a lead.
  next_expiry_ms_ =
      std::min(std::max(next_expiry_ms_, now_ms + kNextExpiriesMs), now_ms + config_.expiry_interval_ms);
  for (const auto& [id, known] : transactions_.all()) {
    const bool is_lost = known.producer < lost_below_;
    if (!is_lost && known.state != State::kOngoing && !is_decided(known.state)) continue;
    Live& live = live_[id];
    live.is_lost = is_lost;
    if (is_reservation(known))
      live.dormant = Dormant{without_reservation(known, true), now_ms};
    else if (known.state == State::kOngoing)
      live.abort_ms = inherited_abort_ms(known, now_ms);
    go_on(id, now_ms);
  }
}

// The timeout counts from the beginning in the log. A wrong clock there gives one more timeout at most.
std::int64_t Coordinator::inherited_abort_ms(const Transaction& known, std::int64_t now_ms) const {
  return std::min(known.begin_ms - wall_ahead_.dating_ms, now_ms) + known.timeout_ms;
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
  inquiries_.clear();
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

const Transaction* Coordinator::find(std::string_view id) const {
  if (const auto at = live_.find(id); at != live_.end())
    if (const std::optional<Transaction>& actual = at->second.actual) return &*actual;
  return transactions_.find(id);
}

const Transaction* Coordinator::find_unlogged(std::string_view id) const {
  const auto at = live_.find(id);
  if (at == live_.end()) return nullptr;
  const Live& live = at->second;
  if (live.dormant) return &live.dormant->shown;
  return live.actual ? &*live.actual : nullptr;
}

bool Coordinator::Live::is_needed() const {
  return step != Step::kIdle || !waiting.empty() || is_ending || abort_ms != kNever ||
         complete_ms != kNever || dormant;
}

// What is due while a step is under way has its turn after it.
std::int64_t Coordinator::Live::deadline_ms() const {
  std::int64_t first_ms = step == Step::kIdle ? std::min(abort_ms, complete_ms) : kNever;
  if (step == Step::kIdle && dormant) first_ms = std::min(first_ms, dormant->ask_ms);
  for (const Waiting& one : waiting) first_ms = std::min(first_ms, one.deadline_ms);
  return first_ms;
}

void Coordinator::go_on(const std::string& id, std::int64_t now_ms) {
  const auto at = live_.find(id);
  Live& live = at->second;
  if (const Transaction* known = find(id); known != nullptr && live.step == Live::Step::kIdle)
    carry_on(id, live, *known, now_ms);
  while (live.step == Live::Step::kIdle && !live.is_lost && !live.waiting.empty()) {
    live.served = std::move(live.waiting.front());
    live.waiting.pop_front();
    std::visit([&](const auto& request) { serve(request, live, now_ms); }, live.served->request);
    if (live.step != Live::Step::kIdle || !live.served) continue;
    serve_again(live);
    break;
  }
  settle(at);
}

// Does what the state demands without a request.
void Coordinator::carry_on(const std::string& id, Live& live, const Transaction& known, std::int64_t now_ms) {
  if (auto ending = ending_of(known); ending && ending->event.number > live.ended_number) {
    live.ended_number = ending->event.number;
    live.is_ending = true;
    ending->event.coordinator_epoch = leader_epoch_of(*leader_term_);
    tellings_.push_back({.id = id, .event = ending->event, .participants = std::move(ending->participants)});
  }
  if (live.is_ending) return;
  if (live.is_lost) return forget_lost(id, live, known, now_ms);
  if (live.dormant) return watch_dormant(id, live, known, now_ms);
  if (known.state == State::kOngoing) {
    live.abort_ms = std::min(live.abort_ms, now_ms + known.timeout_ms);
    // A producer of version 2 recovers: its EndTxn that aborts gets the new epoch.
    if (live.abort_ms <= now_ms) abort(id, live, known.is_version2, now_ms);
  } else if (is_decided(known.state)) {
    live.complete_ms = std::min(live.complete_ms, now_ms + config_.completion_ms);
    if (live.complete_ms <= now_ms) complete(id, live, now_ms);
  }
}

void Coordinator::forget_lost(const std::string& id, Live& live, const Transaction& known,
                              std::int64_t now_ms) {
  if (known.state == State::kOngoing) return abort(id, live, false, now_ms);
  live.is_lost = false;
  live.ended_number = 0;  // the next producer counts its transactions from the start
  write(id, live, Remove{id});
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

void Coordinator::serve_again(Live& live) {
  if (live.served) live.waiting.push_front(std::move(*live.served));
  live.served.reset();
}

// ---- requests -------------------------------------------------------------------------------------------

void Coordinator::ask(RequestToken token, Request request, std::int64_t now_ms) {
  const std::string id = id_of(request);
  Error error = Error::kNone;
  if (!serving_)
    error = leader_term_ ? Error::kCoordinatorLoadInProgress : Error::kNotCoordinator;
  else if (find(id) == nullptr && !live_.contains(id) &&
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
  const Transaction* known = find(request.id);
  if (known == nullptr)
    return put(request.id, live,
               {.producer = request.fresh,
                .epoch = request.first_epoch,
                .timeout_ms = request.timeout_ms,
                .participants = {}},
               now_ms);
  const bool names_itself = request.producer != kNoProducer;
  const bool is_current = request.producer == known->producer && request.epoch == known->epoch;
  // It has not heard of the newest epoch. Whoever has begun something with that is another one.
  const bool is_last = is_last_epoch(*known, request.producer, request.epoch) &&
                       (known->state != State::kOngoing || is_reservation(*known));
  if (names_itself && !is_current && !is_last) return answer(live, Error::kProducerFenced);
  if (live.is_ending) return;
  if (is_last && known->epoch < kEpochMax) return answer(live, Error::kNone, known->producer, known->epoch);
  if (known->state == State::kOngoing) {
    // Whoever began it is gone, or gives it up. The request is served after that.
    const std::string id = request.id;
    serve_again(live);
    return abort(id, live, is_current, now_ms);
  }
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
  const Transaction* known = find(id);
  if (known == nullptr || known->producer != producer) return Error::kInvalidProducerIdMapping;
  return known->epoch == epoch && epoch < kEpochMax ? Error::kNone : Error::kProducerFenced;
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

void Coordinator::written(const std::string& id, Live& live) {
  live.step = Live::Step::kIdle;
  if (live.served) live.served->has_written = true;
  live.complete_ms = kNever;
  live.dormant.reset();
  live.actual = std::exchange(live.reserving, std::nullopt);
  const Transaction* known = find(id);
  if (known == nullptr || known->state != State::kOngoing) {
    live.abort_ms = kNever;
    live.begun.clear();
  }
  // Other requests are now repeats of themselves.
  if (live.served && std::holds_alternative<InitRequest>(live.served->request))
    answer(live, Error::kNone, known->producer, known->epoch);
  serve_again(live);
}

// ---- participants ---------------------------------------------------------------------------------------

void Coordinator::told(const Telling& telling, bool all, std::int64_t now_ms) {
  const auto at = live_.find(telling.id);
  if (at == live_.end()) return;
  Live& live = at->second;
  if (!telling.event.is_begin()) {
    if (!live.is_ending || telling.event.number != live.ended_number) return;
    if (!all) return tellings_.push_back(telling);
    live.is_ending = false;
  } else if (live.step == Live::Step::kTelling) {
    live.step = Live::Step::kIdle;
    if (all) live.begun.insert(telling.participants.begin(), telling.participants.end());
    if (!all) answer(live, Error::kConcurrentTransactions);
    serve_again(live);
  }
  go_on(telling.id, now_ms);
}

// ---- time -----------------------------------------------------------------------------------------------

std::int64_t Coordinator::next_deadline_ms() const {
  if (!serving_) return kNever;
  return timers_.empty() ? next_expiry_ms_ : std::min(next_expiry_ms_, timers_.begin()->first);
}

void Coordinator::tick(std::int64_t now_ms) {
  if (!serving_) return;
  while (!timers_.empty() && timers_.begin()->first <= now_ms) {
    const std::string id = timers_.begin()->second;
    go_on(id, now_ms);  // answers an EndRequest whose participants take too long
    const auto at = live_.find(id);
    if (at == live_.end()) continue;
    std::erase_if(at->second.waiting, [&](const Waiting& waiting) {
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
