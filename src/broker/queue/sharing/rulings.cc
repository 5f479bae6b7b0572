#include "broker/queue/sharing/rulings.h"

#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "share/deleted_parts.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

// Answers when two things are sure, or one of them has failed.
struct RulingsUnderWay {
  std::vector<share::Ruling> rulings;
  RuledDone done;
  int open = 2;

  void step(ErrorCode error) {
    if (done && (error != ErrorCode::kNone || --open == 0))
      std::exchange(done, nullptr)(error, std::move(rulings));
  }
};

void count_verdicts(ShareMetrics& metrics, share::VerdictKind kind, const share::Change& change) {
  if (kind == share::VerdictKind::kGiveBack) kind = share::VerdictKind::kRelease;
  metrics.acknowledged.at(static_cast<std::size_t>(kind)) +=
      static_cast<std::uint64_t>(share::records_in(change.parts));
}

// Without those of a repeated verdict.
std::vector<Offset> parked_among(const share::Groups& groups, const std::string& group,
                                 const share::Verdicts& verdicts) {
  const share::Window* window = groups.find(group);
  std::vector<Offset> parked;
  if (window == nullptr || window->parked().offsets().empty()) return parked;
  for (const share::Verdicts::Record& record : verdicts.records)
    if (record.offset >= window->start() && window->parked().offsets().contains(record.offset) &&
        !groups.recent_verdicts().find(group, verdicts.member, record.offset))
      parked.push_back(record.offset);
  return parked;
}

}  // namespace

share::Acknowledged Rulings::acknowledge(const ShareRequest& request, const share::Settings& settings,
                                         ShareAnswer& answer) {
  if (request.acknowledgements.empty()) return {};
  const share::Window* window = log_.window(request.group);
  const auto refuse = [&](ErrorCode error, std::string message) {
    answer.acknowledge_error = error;
    answer.acknowledge_message = std::move(message);
    return share::Acknowledged();
  };
  if (window == nullptr)
    return refuse(ErrorCode::kInvalidRecordState, "This share group has not read this partition.");
  auto said = share::acknowledge(*window, request.member, request.acknowledgements,
                                 reports_.dated(request.group, settings), host_.log_start(), request.renews);
  if (!said) {
    const bool is_state = said.error().error == share::AcknowledgeError::kInvalidRecordState;
    return refuse(is_state ? ErrorCode::kInvalidRecordState : ErrorCode::kInvalidRequest,
                  std::move(said.error().message));
  }
  if (!said->parts.empty() && !log_.live().has_room_for(said->parts))
    return refuse(
        ErrorCode::kRequestTimedOut,
        "The share groups of this partition are in too many pieces: acknowledge records in their order.");
  if (revocations_.drop_revoked(said->renewals) && said->parts.empty())
    return refuse(ErrorCode::kInvalidRecordState,
                  "These jobs are cancelled, so their locks cannot be renewed.");
  journal_.count_tries(request);
  // Retention has taken these records here, and the next leader may still have them.
  std::ranges::move(share::deleted_parts(*window, host_.log_start()), std::back_inserter(said->parts));
  ShareMetrics& metrics = shard_.metrics().share;
  for (std::size_t type = 0; type < metrics.acknowledged.size(); ++type)
    metrics.acknowledged[type] += static_cast<std::uint64_t>(said->records[type]);
  return std::move(*said);
}

void Rulings::rule(std::string group, share::Verdicts verdicts, RuledDone done) {
  log_.defer([this, group = std::move(group), verdicts = std::move(verdicts),
              done = std::move(done)](bool may) mutable {
    may ? rule_now(group, verdicts, std::move(done)) : done(ErrorCode::kNotLeaderOrFollower, {});
  });
}

share::MayLock Rulings::late_verdict_guard(const std::string& group, share::VerdictKind kind) {
  share::MayLock of_limits = limits_.lock_guard(group, kind);
  if (steps_.is_unused() || group != host_.name().topic) return of_limits;
  return [this, may_lock = std::move(of_limits)](Offset job) {
    return !steps_.may_have_waited(job) && (!may_lock || may_lock(job));
  };
}

// A further try must get the same failure of a wait or a call, so only a dead letter marks those. It forgets a saved error.
void Rulings::note_failed_steps(const std::string& group, const share::Verdicts& verdicts,
                                const share::Ruled& ruled) {
  if (steps_.is_unused() || group != host_.name().topic) return;
  for (const share::Verdicts::Record& record : verdicts.records) {
    if (record.failed_steps.empty()) continue;
    const auto part = std::ranges::lower_bound(ruled.change.parts, record.offset, {}, &share::Part::last);
    if (part == ruled.change.parts.end() || part->first > record.offset) continue;
    std::vector<StepKey> failed = record.failed_steps;
    std::erase_if(failed, [&](const StepKey& key) {
      const partition::StepPlace* place = host_.partition().steps().find(record.offset, key);
      return place == nullptr || (!part->is_dead() && place->state != StepState::kFailed);
    });
    if (!failed.empty()) steps_.propose({.job = record.offset, .failed = std::move(failed)}, nullptr);
  }
}

void Rulings::rule_now(const std::string& group, const share::Verdicts& verdicts, RuledDone done) {
  // A late verdict counts, and only the job's row knows whether it names the last delivery.
  if (std::vector<Offset> parked = parked_among(log_.live(), group, verdicts); !parked.empty())
    return parking_.await_rows(group, std::move(parked),
                               [this, group, verdicts, answer_to = std::move(done)](bool may) mutable {
                                 may ? rule_now(group, verdicts, std::move(answer_to))
                                     : answer_to(ErrorCode::kNotLeaderOrFollower, {});
                               });
  if (const auto marked = reports_.with_missed_results(group, verdicts))
    return rule_now(group, *marked, std::move(done));
  share::Settings settings = reports_.dated(group, rules_of(settings_of(group)));
  if (!reports_.admit(group, verdicts, settings)) return done(ErrorCode::kRequestTimedOut, {});
  if (verdicts.kind == share::VerdictKind::kExtend && !settings.renew_acknowledge_enable)
    return done(ErrorCode::kInvalidRecordState, {});
  share::Ruled ruled = share::rule(log_.live(), group, verdicts, settings, host_.log_start(),
                                   late_verdict_guard(group, verdicts.kind));
  if (!ruled.change.is_empty() && !log_.live().has_room_for(ruled.change.parts))
    return done(ErrorCode::kRequestTimedOut, {});
  journal_.note_verdicts(group, verdicts, ruled);
  note_failed_steps(group, verdicts, ruled);
  reports_.note_progress(group, verdicts, ruled);
  const bool changes = !ruled.change.is_empty();
  count_verdicts(shard_.metrics().share, verdicts.kind, ruled.change);
  share::JobIndex* jobs = log_.index(group);
  if (jobs != nullptr && verdicts.kind == share::VerdictKind::kGiveBack && !verdicts.keeps_place)
    jobs->put_behind(ruled.change.parts);
  locks_.take_on(ruled.change);
  // A late extension locks a job without a delivery. Only its own tries can have kept it beyond the queue's last one.
  bool locks_anew = false;
  for (std::size_t i = 0; verdicts.kind == share::VerdictKind::kExtend && i < verdicts.records.size(); ++i)
    locks_anew |= ruled.rulings[i] == share::Ruling::kDoneLate &&
                  share::is_last_try(verdicts.records[i].deliveries, settings) &&
                  log_.own_tries().of(verdicts.records[i].offset) == 0;
  const auto answer =
      std::make_shared<RulingsUnderWay>(RulingsUnderWay{std::move(ruled.rulings), std::move(done)});
  // A leader that was replaced does not know the takes of the next one, and would call their verdicts conflicts.
  if (changes)
    answer->step(ErrorCode::kNone);
  else
    host_.replica()->confirm_lead(
        [answer](bool leads) { answer->step(leads ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower); });
  log_.settle(std::move(ruled.change), [answer](ErrorCode error) { answer->step(error); });
  if (locks_anew) tries_.read_locked();
}

}  // namespace kontiki::broker
