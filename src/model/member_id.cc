#include "model/member_id.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace kontiki {
namespace {

static_assert(kHttpIdPrefix.size() == kTetherIdPrefix.size());

constexpr char kSpareTryLetter = 's';   // behind the prefix
constexpr char kNoResultsLetter = 'n';  // before the group's mark
constexpr std::size_t kGroupMarkDigits = 6;
constexpr std::size_t kTopicMarkDigits = 12;
constexpr std::size_t kUsualMemberBytes = 64;
// It stands behind a tether's id, before a worker's name, and before the letter for each sign in that name.
constexpr char kIdSeparator = '~';
constexpr std::string_view kNameSigns = "._:@", kLettersOfSigns = "duca";

// Each receipt is encoded twice, and fmt would take several times as long for this.
void append_mark(std::string& member, std::int64_t mark, std::size_t digits_min) {
  std::array<char, 20> digits{};
  const char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), mark, 16).ptr;
  const auto count = static_cast<std::size_t>(end - digits.data());
  member.append(digits_min - std::min(count, digits_min), '0').append(digits.data(), count);
}

void append_name(std::string& member, std::string_view name) {
  if (!name.empty()) member += kIdSeparator;
  for (const char c : name) {
    const std::size_t sign = kNameSigns.find(c);
    if (sign != std::string_view::npos) member += kIdSeparator;
    member += sign == std::string_view::npos ? c : kLettersOfSigns[sign];
  }
}

std::string decode_name(std::string_view text) {
  std::string name;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const bool is_sign = text[at] == kIdSeparator && at + 1 < text.size();
    const std::size_t sign = is_sign ? kLettersOfSigns.find(text[++at]) : std::string_view::npos;
    name += sign == std::string_view::npos ? text[at] : kNameSigns[sign];
  }
  return name;
}

// The marks stand on both sides of the dash.
std::optional<QueueMarks> decode_marks(std::string_view member, std::size_t dash) {
  QueueMarks marks;
  const char* const middle = member.data() + dash;
  const bool has_group = std::from_chars(middle - kGroupMarkDigits, middle, marks.group, 16).ptr == middle;
  const auto topic = std::from_chars(middle + 1, member.data() + member.size(), marks.topic, 16);
  return has_group && topic.ec == std::errc() ? std::optional(marks) : std::nullopt;
}

}  // namespace

std::string plain_member_id(std::string_view digits, const Taker& taker) {
  std::string member =
      taker.kind == Taker::Kind::kTethered ? taker.name + kIdSeparator : std::string(kHttpIdPrefix);
  member += digits;
  return member;
}

std::string encode_member_id(std::string_view digits, const TakeFields& fields) {
  const Taker& taker = fields.taker;
  std::string member = plain_member_id({}, taker);
  member.reserve(kUsualMemberBytes);
  if (taker.has_spare_try) member += kSpareTryLetter;
  member += digits;
  if (taker.expects_no_results) member += kNoResultsLetter;
  if (fields.marks) {
    append_mark(member, fields.marks->group, kGroupMarkDigits);
    append_mark(member.append(1, '-'), fields.marks->topic, kTopicMarkDigits);
  }
  if (taker.kind == Taker::Kind::kHttp) append_name(member, taker.name);
  return member;
}

TakeFields decode_member_id(std::string_view member) {
  TakeFields fields;
  Taker& taker = fields.taker;
  const std::size_t separator = member.find(kIdSeparator);
  if (member.starts_with(kHttpIdPrefix)) {
    taker.kind = Taker::Kind::kHttp;
    taker.has_spare_try = member.substr(kHttpIdPrefix.size()).starts_with(kSpareTryLetter);
    if (separator != std::string_view::npos) taker.name = decode_name(member.substr(separator + 1));
  } else if (separator != std::string_view::npos) {
    taker.kind = Taker::Kind::kTethered;
    taker.name = member.substr(0, separator);
  }
  if (taker.kind != Taker::Kind::kHttp && !member.starts_with(kTetherIdPrefix)) return fields;
  constexpr std::size_t kFirstDash = kHttpIdPrefix.size() + kGroupMarkDigits;
  const std::size_t dash = member.find('-', kHttpIdPrefix.size());
  if (dash == std::string_view::npos || dash < kFirstDash) return fields;
  taker.expects_no_results = member[dash - kGroupMarkDigits - 1] == kNoResultsLetter;
  fields.marks = decode_marks(member, dash);
  return fields;
}

}  // namespace kontiki
