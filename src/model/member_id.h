// The member ids of takes. Below feature level 13 an id encodes the fields of its take, and stored ids stay so. Only
// this file knows that encoding. Pure. Format: docs/format/queue-requests.md.
#pragma once

#include "model/taker.h"

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki {

// A receipt has them, so that another group, another topic and a later topic of the same name refuse it.
struct QueueMarks {
  std::uint32_t group = 0;  // 24 bits
  std::int64_t topic = 0;   // 48 bits
  friend auto operator<=>(const QueueMarks&, const QueueMarks&) = default;
};

struct TakeFields {
  Taker taker = {};
  std::optional<QueueMarks> marks = {};
  friend auto operator<=>(const TakeFields&, const TakeFields&) = default;
};

inline constexpr std::string_view kHttpIdPrefix = "http-";
inline constexpr std::string_view kTetherIdPrefix = "work-";

// `digits` are hexadecimal, and tell the take from the other ones. Both functions require a taker of another kind than
// kMember, and return only letters, digits, '-' and '~'.
std::string plain_member_id(std::string_view digits, const Taker& taker);
// A taker that expects no results needs marks, and a tethered one has no spare try.
std::string encode_member_id(std::string_view digits, const TakeFields& fields);
// Takes any id. Stored locks are replayed through it, so the taker of an id must never change.
TakeFields decode_member_id(std::string_view member);

}  // namespace kontiki
