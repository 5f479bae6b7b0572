#include "recovery/plan_transactions.h"

#include "metadata/names.h"
#include "recovery/copies.h"
#include "recovery/states.h"
#include "transaction/transactions.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>

namespace kontiki::recovery {
namespace {

using transaction::Ending;
using transaction::State;
using transaction::Transaction;

class TransactionPlanner {
 public:
  TransactionPlanner(const Case& the_case, const Plan& plan) : case_(the_case), plan_(plan) {}
  Outcome<TransactionPlan> run();

 private:
  struct Owner {
    LogId coordinator;
    std::string id;
    Transaction transaction;
    bool is_forgotten = false;
  };
  bool may_lose(LogId log_id) const {
    const auto forced = plan_.forced.find(log_id);
    return forced != plan_.forced.end() && forced->second.may_lose();
  }
  Outcome<void> read_coordinator(LogId log_id);
  void forget(Owner& owner);
  void end(const TransactionEvent& event, const std::set<LogId>& participants);
  void decide(const TransactionEvent& begun, LogId log_id);
  void change(LogId coordinator, const transaction::Command& command);

  const Case& case_;
  const Plan& plan_;
  std::map<LogId, transaction::Transactions> coordinators_;
  std::set<LogId> changed_;
  bool has_lost_ids_ = false;
  std::map<ProducerId, Owner> owners_;
  std::map<std::pair<ProducerId, std::uint64_t>, Ending> decided_;  // that coordinators have to tell
  std::map<std::pair<ProducerId, std::uint64_t>, Ending> endings_;  // that need an id of their own
  std::int64_t newest_ms_ = 0;
};

Outcome<void> TransactionPlanner::read_coordinator(LogId log_id) {
  transaction::Transactions& all = coordinators_[log_id];
  const Copies copies(case_, log_id);
  const auto forced = plan_.forced.find(log_id);
  const Slice state = forced == plan_.forced.end() ? copies.best(true).second->state
                                                   : forced->second.copy.value_or(Copy{}).state;
  if (!state.empty() && !all.restore(state.bytes()))
    return failed(Problem::Kind::kDamaged,
                  "a report has the state of a transaction coordinator that cannot be read");
  if (forced != plan_.forced.end()) changed_.insert(log_id);
  has_lost_ids_ |= may_lose(log_id);
  for (const auto& [id, one] : all.all()) {
    newest_ms_ = std::max(newest_ms_, one.change_ms);
    if (const auto ending = ending_of(one))
      decided_.try_emplace({ending->event.producer, ending->event.number}, *ending);
    // An id that an earlier recovery has made may share its producer with another one.
    const auto [at, is_new] = owners_.try_emplace(one.producer, Owner{log_id, id, one});
    if (!is_new && at->second.transaction.number < one.number) at->second = {log_id, id, one};
  }
  return {};
}

void TransactionPlanner::change(LogId coordinator, const transaction::Command& command) {
  transaction::Transactions& all = coordinators_.at(coordinator);
  all.apply(
      entry_after(all.applied(), all.started_term(), EntryKind::kCommand, transaction::encode(command)));
  changed_.insert(coordinator);
}

void TransactionPlanner::end(const TransactionEvent& event, const std::set<LogId>& participants) {
  Ending& ending = endings_.try_emplace({event.producer, event.number}, Ending{event, {}}).first->second;
  ending.participants.insert(participants.begin(), participants.end());
}

void TransactionPlanner::forget(Owner& owner) {
  if (std::exchange(owner.is_forgotten, true)) return;
  const Transaction& one = owner.transaction;
  if (const auto ending = ending_of(one)) end(ending->event, ending->participants);
  if (one.state == State::kOngoing)
    end({TransactionEvent::Kind::kAbort, one.producer, one.epoch, one.number}, one.participants);
  change(owner.coordinator, transaction::Remove{owner.id});
}

void TransactionPlanner::decide(const TransactionEvent& begun, LogId log_id) {
  const auto found = owners_.find(begun.producer);
  Owner* owner = found == owners_.end() ? nullptr : &found->second;
  const bool is_owner_sure = owner != nullptr ? !owner->is_forgotten : !has_lost_ids_;
  if (is_owner_sure && !may_lose(log_id)) return;
  if (const auto decided = decided_.find({begun.producer, begun.number}); decided != decided_.end())
    return end(decided->second.event, {log_id});
  TransactionEvent event = begun;
  event.kind = TransactionEvent::Kind::kAbort;
  if (owner != nullptr && owner->transaction.number == begun.number &&
      owner->transaction.state == State::kCompleteCommit)
    event.kind = TransactionEvent::Kind::kCommit;
  end(event, {log_id});
}

Outcome<TransactionPlan> TransactionPlanner::run() {
  const metadata::Topic* topic = plan_.metadata.topic(metadata::kTransactionsTopic);
  if (topic == nullptr) return TransactionPlan{};
  for (const metadata::PartitionInfo& info : topic->partitions)
    if (auto read = read_coordinator(info.log_id); !read) return unexpected(read.error());
  for (auto& [producer, owner] : owners_) {
    const bool has_lost_records =
        owner.transaction.state == State::kOngoing &&
        std::ranges::any_of(owner.transaction.participants, [&](LogId id) { return may_lose(id); });
    if (may_lose(owner.coordinator) || has_lost_records) forget(owner);
  }
  for (const Report& report : case_.reports)
    for (const auto& [log_id, copy] : report.copies) {
      const auto forced = plan_.forced.find(log_id);
      const bool counts =
          forced == plan_.forced.end() ? !copy.in_doubt : forced->second.keeper == report.broker;
      if (!counts || plan_.orphans.contains(log_id)) continue;
      const Copy& kept = forced != plan_.forced.end() && forced->second.copy ? *forced->second.copy : copy;
      for (const TransactionEvent& begun : kept.open) decide(begun, log_id);
    }

  const LogId teller = changed_.empty() ? topic->partitions.front().log_id : *changed_.begin();
  TransactionPlan made;
  for (const auto& [key, ending] : endings_) {
    const TransactionEvent& event = ending.event;
    const bool commits = event.kind == TransactionEvent::Kind::kCommit;
    made.ended += commits || decided_.contains(key) ? 0 : 1;
    change(teller, transaction::Put{fmt::format("kontiki-recover-{}-{}", event.producer.value, event.number),
                                    {.producer = event.producer,
                                     .epoch = event.epoch,
                                     .state = commits ? State::kPrepareCommit : State::kPrepareAbort,
                                     .number = event.number,
                                     .participants = ending.participants,
                                     .change_ms = newest_ms_}});
  }
  for (const LogId log_id : changed_) made.states.emplace(log_id, coordinators_.at(log_id).snapshot());
  return made;
}

}  // namespace

Outcome<TransactionPlan> plan_transactions(const Case& the_case, const Plan& plan) {
  return TransactionPlanner(the_case, plan).run();
}

}  // namespace kontiki::recovery
