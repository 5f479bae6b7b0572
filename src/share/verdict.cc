#include "share/verdict.h"

#include "base/utf8.h"
#include "share/acknowledgement.h"
#include "share/worker_output.h"

#include <algorithm>
#include <utility>

namespace kontiki::share {
namespace {

constexpr std::int64_t kRoomForOutputs = 32'768;  // the ranges that kWaitingOutputBytesMax counts as

Ruling ruling_on(const Groups& groups, const std::string& group, const Verdicts& verdicts,
                 const Verdicts::Record& record, Offset log_start) {
  if (const auto earlier = groups.recent_verdicts().find(group, verdicts.member, record.offset))
    return *earlier == verdicts.kind ? Ruling::kRepeated : Ruling::kClosed;
  const Window* window = groups.find(group);
  if (window == nullptr || (record.offset < log_start && verdicts.kind != VerdictKind::kAccept))
    return Ruling::kClosed;
  const auto found = window->find(record.offset);
  if (found == window->ranges().end()) return Ruling::kClosed;
  const Window::Range& range = found->second;
  if (range.state == State::kFinished || range.state == State::kArchiving) return Ruling::kClosed;
  if (range.state == State::kAcquired)
    return range.holder->member == verdicts.member && range.deliveries == record.deliveries
               ? Ruling::kDone
               : Ruling::kOvertaken;
  if (range.deliveries == record.deliveries) return Ruling::kDoneLate;
  return range.deliveries > record.deliveries ? Ruling::kOvertaken : Ruling::kClosed;
}

Part waiting_for(Offset offset, std::int16_t deliveries, std::int64_t wait_ms, std::string_view reason = {}) {
  return {.first = offset,
          .last = offset,
          .state = wait_ms > 0 ? State::kBackingOff : State::kAvailable,
          .deliveries = deliveries,
          .wait_ms = wait_ms,
          .reason = short_text(reason, kReasonBytesMax)};
}

// A queue with one try promises that no job runs twice, so no handler raises that limit.
bool has_handlers_try(const Verdicts::Record& record, const Settings& settings) {
  return record.deliveries < record.tries && settings.delivery_count_limit > 1;
}

// A try whose lock has ended was judged then, and was not the last one.
Part part_after(const Verdicts& verdicts, const Verdicts::Record& record, const Settings& settings,
                bool is_late) {
  const Offset offset = record.offset;
  switch (verdicts.kind) {
    case VerdictKind::kAccept:
      break;
    case VerdictKind::kExtend:
      return {.first = offset, .last = offset, .state = State::kAcquired, .deliveries = record.deliveries};
    case VerdictKind::kGiveBack:
      return waiting_for(offset, static_cast<std::int16_t>(record.deliveries - 1), verdicts.ms.value_or(0),
                         record.reason);
    case VerdictKind::kReject:
      return archived(offset, offset, record.deliveries, Cause::kRejected, settings, record.reason);
    case VerdictKind::kRelease:
      if (!is_late && is_last_try(record.deliveries, settings) &&
          record.deliveries >= tries_of(offset, settings) && !has_handlers_try(record, settings))
        return archived(offset, offset, record.deliveries, Cause::kDeliveryLimit, settings, record.reason);
      if (verdicts.ms) return waiting_for(offset, record.deliveries, *verdicts.ms);
      return awaiting_retry(offset, offset, record.deliveries, settings);
  }
  return accepted(offset, offset, record.deliveries, settings, record.result_kind, record.result);
}

// Adds the part of a record. `waiting` counts the bytes of the group's reasons. Equal neighbours share theirs.
void append_with_output(std::vector<Part>& parts, Part part, const std::string& output,
                        std::size_t& waiting) {
  if (part.is_dead() && !output.empty()) {
    std::string both = with_output(part.reason, output);
    const bool is_shared = !parts.empty() && parts.back().last + 1 == part.first &&
                           parts.back().deliveries == part.deliveries && parts.back().reason == both;
    if (!is_shared) waiting += both.size();
    if (is_shared || waiting <= kWaitingOutputBytesMax) part.reason = std::move(both);
  }
  append(parts, part);
}

}  // namespace

Ruled rule(const Groups& groups, const std::string& group, const Verdicts& verdicts, const Settings& settings,
           Offset log_start, const MayLock& may_lock) {
  Ruled ruled;
  ruled.change.group = group;
  // A group that is short of ranges needs them for its jobs.
  const Window* window = groups.find(group);
  std::size_t waiting = window != nullptr && groups.room_of(group) > kRoomForOutputs ? window->letter_bytes()
                                                                                     : kWaitingOutputBytesMax;
  for (const Verdicts::Record& record : verdicts.records) {
    Ruling ruling = ruling_on(groups, group, verdicts, record, log_start);
    std::vector<Part>& parts = ruled.change.parts;
    const bool is_new = parts.empty() || parts.back().last < record.offset;
    if (ruling == Ruling::kDoneLate && is_new && may_lock && !may_lock(record.offset))
      ruling = Ruling::kOvertaken;
    ruled.rulings.push_back(ruling);
    if (ruling != Ruling::kDone && ruling != Ruling::kDoneLate) continue;
    if (is_new)
      append_with_output(parts, part_after(verdicts, record, settings, ruling == Ruling::kDoneLate),
                         record.output, waiting);
  }
  if (ruled.change.is_empty()) return ruled;
  ruled.change.lock =
      verdicts.kind == VerdictKind::kExtend
          ? Lock::of(verdicts.member, verdicts.taker,
                     static_cast<std::int32_t>(verdicts.ms.value_or(settings.record_lock_duration_ms)))
          : signature_of(verdicts.member, verdicts.kind);
  return ruled;
}

}  // namespace kontiki::share
