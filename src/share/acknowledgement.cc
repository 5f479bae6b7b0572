#include "share/acknowledgement.h"

#include "base/utf8.h"
#include "share/backoff.h"
#include "share/offset_set.h"
#include "share/own_tries.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::share {
namespace {

constexpr std::size_t kExpiredAtOnce = 10'000;  // ranges; the rest follows at once

using Refused = AcknowledgeRefusal;

bool is_child(Offset job, const Settings& settings) {
  return settings.children != nullptr && settings.children->run_of(job);
}

Refused invalid(const Acknowledgement& one, std::string_view why) {
  return {AcknowledgeError::kInvalidRequest,
          fmt::format("The acknowledgement of offsets {} to {} {}.", one.first.value, one.last.value, why)};
}

std::optional<Refused> check_form(const Acknowledgement& one, Offset from, bool renews) {
  if (one.first < Offset(0) || one.first > one.last) return invalid(one, "names no range of offsets");
  if (one.last > kOffsetMax) return invalid(one, "is beyond what was ever acquired");
  if (one.first < from) return invalid(one, "stands behind a later one, or overlaps with it");
  const std::size_t types = one.types.size();
  if (types != 1 && std::cmp_not_equal(types, one.last - one.first + 1))
    return invalid(one, "needs one type, or one for each offset");
  const auto largest = static_cast<std::int8_t>(renews ? AcknowledgeType::kRenew : AcknowledgeType::kReject);
  if (std::ranges::any_of(one.types, [&](std::int8_t type) { return type < 0 || type > largest; }))
    return invalid(one, "has an unknown type, or renews locks in a request that does not say so");
  return std::nullopt;
}

// One request's.
class Acknowledging {
 public:
  Acknowledging(const Window& window, std::string_view member, const Settings& settings)
      : window_(window), member_(member), settings_(settings) {}

  // These offsets lie inside of the window.
  std::optional<Refused> take(Offset first, Offset last, AcknowledgeType type) {
    for (Offset at = first; at <= last;) {
      const auto& [start, range] = *window_.find(at);
      const Offset to = alike_until(at, std::min(range.last, last), settings_);
      if (range.state != State::kAcquired || range.holder->member != member_)
        return Refused{AcknowledgeError::kInvalidRecordState,
                       fmt::format("Offsets {} to {} are not acquired by this member, or not any more.",
                                   at.value, to.value)};
      take(at, to, type, range.deliveries);
      at = to + 1;
    }
    return std::nullopt;
  }

  Acknowledged result;

 private:
  void take(Offset first, Offset last, AcknowledgeType type, std::int16_t deliveries) {
    result.records[static_cast<std::size_t>(type)] += last - first + 1;
    switch (type) {
      case AcknowledgeType::kRenew:
        result.renewals.push_back({first, last});
        break;
      case AcknowledgeType::kRelease:
        append_released(result.parts, first, last, deliveries, settings_);
        break;
      case AcknowledgeType::kReject:
        append(result.parts, archived(first, last, deliveries, Cause::kRejected, settings_));
        break;
      case AcknowledgeType::kAccept:
        append(result.parts, accepted(first, last, deliveries, settings_));
        break;
      case AcknowledgeType::kGap:
        append(result.parts, {.first = first, .last = last, .state = State::kFinished});
        break;
    }
  }

  const Window& window_;
  const std::string_view member_;
  const Settings& settings_;
};

}  // namespace

Result<Acknowledged, AcknowledgeRefusal> acknowledge(const Window& window, std::string_view member,
                                                     std::span<const Acknowledgement> acknowledgements,
                                                     const Settings& settings, Offset log_start,
                                                     bool renews) {
  Acknowledging all(window, member, settings);
  const Offset start = std::max(window.start(), log_start);
  Offset from(0);
  for (const Acknowledgement& one : acknowledgements) {
    if (auto refused = check_form(one, from, renews)) return unexpected(std::move(*refused));
    from = one.last + 1;
    if (one.last < start) continue;
    if (one.last >= window.end()) return unexpected(invalid(one, "is beyond what was ever acquired"));
    // Offsets of the same type at once.
    for (Offset at = std::max(one.first, start); at <= one.last;) {
      Offset to = one.last;
      std::int8_t type = one.types.front();
      if (one.types.size() > 1) {
        const auto begin = one.types.begin() + (at - one.first);
        type = *begin;
        const auto end =
            std::find_if(begin, one.types.end(), [&](std::int8_t other) { return other != type; });
        to = at + (end - begin) - 1;
      }
      if (auto refused = all.take(at, to, static_cast<AcknowledgeType>(type)))
        return unexpected(std::move(*refused));
      at = to + 1;
    }
  }
  const bool may_renew = all.result.renewals.empty() || settings.renew_acknowledge_enable;
  if (may_renew) return std::move(all.result);
  return unexpected(Refused{AcknowledgeError::kInvalidRecordState,
                            "This share group does not renew locks (share.renew.acknowledge.enable=false)."});
}

std::vector<Part> renewed(const Window& window, std::span<const Acknowledged::Renewal> renewals) {
  std::vector<Part> parts;
  for (const auto& [first, last] : renewals)
    for (Offset at = first; at <= last; at = parts.back().last + 1) {
      Part part = window.part_from(at);
      part.last = std::min(part.last, last);
      append(parts, part);
    }
  return parts;
}

std::vector<Part> undated_back_offs(const Window& window, std::int64_t now_ms) {
  std::vector<Part> parts;
  for (const auto& [until_ms, first] : window.deadlines()) {
    const Window::Range& range = window.ranges().at(first);
    if (range.state == State::kBackingOff && range.ends_ms == 0 && until_ms > now_ms)
      parts.push_back({.first = first,
                       .last = range.last,
                       .state = range.state,
                       .deliveries = range.deliveries,
                       .wait_ms = until_ms - now_ms});
  }
  return parts;
}

Offset alike_until(Offset first, Offset last, const Settings& settings) {
  const auto children = settings.children == nullptr ? std::nullopt : settings.children->next(first);
  if (!children) return last;
  return std::min(last, children->first == first ? children->last : children->first - 1);
}

Part archived(Offset first, Offset last, std::int16_t deliveries, Cause cause, const Settings& settings,
              std::string_view reason) {
  if (!settings.has_dead_letters && !is_child(first, settings))
    return {.first = first, .last = last, .state = State::kFinished, .cause = cause};
  return {.first = first,
          .last = last,
          .state = State::kArchiving,
          .deliveries = deliveries,
          .cause = cause,
          .reason = short_text(reason, kReasonBytesMax)};
}

Part accepted(Offset first, Offset last, std::int16_t deliveries, const Settings& settings, ResultKind kind,
              std::string_view text) {
  constexpr std::size_t kShortResultBytes = 256;  // a record with an error would save little
  const bool has_parent = is_child(first, settings);
  const std::int64_t date_ms = has_parent ? settings.children_ms : settings.accepted_ms;
  if (date_ms == 0 || (kind == ResultKind::kNull && !settings.keeps_null && !has_parent))
    return {
        .first = first, .last = last, .state = State::kFinished, .is_accepted = settings.names_acceptances};
  WorkerResult result{date_ms, kind, text};
  if (settings.lacks_room && text.size() > kShortResultBytes) result = {date_ms, ResultKind::kNoRoom};
  return {first, last, State::kArchiving, deliveries, Cause::kAccepted, 0, as_reason(result)};
}

bool is_last_try(std::int16_t deliveries, const Settings& settings) {
  return settings.delivery_count_limit >= 0 && deliveries >= settings.delivery_count_limit;
}

std::int32_t tries_of(Offset job, const Settings& settings) {
  return settings.own_tries == nullptr ? settings.delivery_count_limit
                                       : std::max(settings.delivery_count_limit, settings.own_tries->of(job));
}

Part released(Offset first, Offset last, std::int16_t deliveries, const Settings& settings) {
  if (is_last_try(deliveries, settings) && deliveries >= tries_of(first, settings))
    return archived(first, last, deliveries, Cause::kDeliveryLimit, settings);
  return awaiting_retry(first, last, deliveries, settings);
}

void append_released(std::vector<Part>& parts, Offset first, Offset last, std::int16_t deliveries,
                     const Settings& settings) {
  while (first <= last) {
    const Offset noted = settings.own_tries == nullptr ? last + 1 : settings.own_tries->next(first);
    const Offset alike = noted == first ? first : alike_until(first, std::min(noted - 1, last), settings);
    append(parts, released(first, alike, deliveries, settings));
    first = alike + 1;
  }
}

Part awaiting_retry(Offset first, Offset last, std::int16_t deliveries, const Settings& settings) {
  const std::int32_t wait_ms = backoff_ms_after(deliveries, settings);
  if (wait_ms > 0)
    return {.first = first,
            .last = last,
            .state = State::kBackingOff,
            .deliveries = deliveries,
            .wait_ms = wait_ms};
  return {.first = first, .last = last, .state = State::kAvailable, .deliveries = deliveries};
}

std::vector<Part> give_up(const Window& window, std::string_view member, const Settings& settings) {
  std::vector<Part> parts;
  for (const auto& [id, held] : window.held()) {
    const Taker& taker = held.holder->taker;
    if (id != member && (taker.kind != Taker::Kind::kTethered || taker.name != member)) continue;
    for (const Offset first : held.ranges) {
      const Window::Range& range = window.ranges().at(first);
      append_released(parts, first, range.last, range.deliveries, settings);
    }
  }
  return parts;
}

std::vector<Part> expire(const Window& window, std::int64_t now_ms, const Settings& settings) {
  std::vector<Offset> ended;
  for (const auto& [until_ms, first] : window.deadlines()) {
    if (until_ms > now_ms || ended.size() >= kExpiredAtOnce) break;
    ended.push_back(first);
  }
  std::ranges::sort(ended);
  std::vector<Part> parts;
  for (const Offset first : ended) {
    const Window::Range& range = window.ranges().at(first);
    if (range.state == State::kBackingOff)
      append(parts, {.first = first, .last = range.last, .deliveries = range.deliveries});
    else
      append_released(parts, first, range.last, range.deliveries, settings);
  }
  return parts;
}

std::vector<Part> reprieve(const Window& window, const Settings& settings) {
  std::vector<Part> parts;
  if (settings.has_dead_letters) return parts;
  for (const Offset first : window.archiving()) {
    const Window::Range& range = window.ranges().at(first);
    if (range.cause != Cause::kDeliveryLimit || is_last_try(range.deliveries, settings)) continue;
    for (Offset at = first; at <= range.last;) {
      const Offset last = alike_until(at, range.last, settings);
      if (!is_child(at, settings))
        append(parts,
               {.first = at, .last = last, .state = State::kAvailable, .deliveries = range.deliveries});
      at = last + 1;
    }
  }
  return parts;
}

}  // namespace kontiki::share
