#include "share/verdict.h"

#include "share/acknowledgement.h"

#include <algorithm>

namespace kontiki::share {
namespace {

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
    return *range.member == verdicts.member && range.deliveries == record.deliveries ? Ruling::kDone
                                                                                     : Ruling::kOvertaken;
  if (range.deliveries == record.deliveries) return Ruling::kDoneLate;
  return range.deliveries > record.deliveries ? Ruling::kOvertaken : Ruling::kClosed;
}

Part waiting_for(Offset offset, std::int16_t deliveries, std::int32_t wait_ms) {
  return {.first = offset,
          .last = offset,
          .state = wait_ms > 0 ? State::kBackingOff : State::kAvailable,
          .deliveries = deliveries,
          .wait_ms = wait_ms};
}

Part part_after(const Verdicts& verdicts, const Verdicts::Record& record, const Settings& settings) {
  const Offset offset = record.offset;
  switch (verdicts.kind) {
    case VerdictKind::kAccept:
      break;
    case VerdictKind::kExtend:
      return {.first = offset, .last = offset, .state = State::kAcquired, .deliveries = record.deliveries};
    case VerdictKind::kGiveBack:
      return waiting_for(offset, static_cast<std::int16_t>(record.deliveries - 1), verdicts.ms.value_or(0));
    case VerdictKind::kReject:
      return archived(offset, offset, record.deliveries, Cause::kRejected, settings, record.reason);
    case VerdictKind::kRelease:
      if (is_last_try(record.deliveries, settings))
        return archived(offset, offset, record.deliveries, Cause::kDeliveryLimit, settings, record.reason);
      if (verdicts.ms) return waiting_for(offset, record.deliveries, *verdicts.ms);
      return released(offset, offset, record.deliveries, settings);
  }
  return {.first = offset, .last = offset, .state = State::kFinished};
}

}  // namespace

Ruled rule(const Groups& groups, const std::string& group, const Verdicts& verdicts, const Settings& settings,
           Offset log_start) {
  Ruled ruled;
  ruled.change.group = group;
  for (const Verdicts::Record& record : verdicts.records) {
    const Ruling ruling = ruling_on(groups, group, verdicts, record, log_start);
    ruled.rulings.push_back(ruling);
    if (ruling != Ruling::kDone && ruling != Ruling::kDoneLate) continue;
    std::vector<Part>& parts = ruled.change.parts;
    if (parts.empty() || parts.back().last < record.offset)
      append(parts, part_after(verdicts, record, settings));
  }
  if (ruled.change.is_empty()) return ruled;
  ruled.change.lock = verdicts.kind == VerdictKind::kExtend
                          ? Lock{verdicts.member, verdicts.ms.value_or(settings.record_lock_duration_ms)}
                          : signature_of(verdicts.member, verdicts.kind);
  return ruled;
}

}  // namespace kontiki::share
