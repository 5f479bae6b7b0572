#include "calendar/cron.h"

#include "base/printable.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <chrono>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace kontiki::calendar {
namespace {

constexpr auto kMonthNames = std::to_array<std::string_view>(
    {"jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"});
constexpr auto kWeekdayNames =
    std::to_array<std::string_view>({"sun", "mon", "tue", "wed", "thu", "fri", "sat"});
constexpr auto kDaysOfMonthsMax = std::to_array<int>({31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31});
constexpr unsigned kSecondSunday = 7;
constexpr unsigned kDaysOfWeek = 7, kWeeksOfMonthMax = 5;
constexpr std::size_t kDayField = 2, kWeekdayField = 4;

constexpr auto kCronWords = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"@hourly", "0 * * * *"},
    {"@daily", "0 0 * * *"},
    {"@midnight", "0 0 * * *"},
    {"@weekly", "0 0 * * 0"},
    {"@monthly", "0 0 1 * *"},
    {"@yearly", "0 0 1 1 *"},
    {"@annually", "0 0 1 1 *"},
});

struct CronField {
  std::string_view name;
  unsigned low = 0;
  unsigned high = 0;
  std::span<const std::string_view> words = {};  // for the values from `low` on
};
constexpr auto kCronFields = std::to_array<CronField>({
    {"minute", 0, 59},
    {"hour", 0, 23},
    {"day", 1, 31},
    {"month", 1, 12, kMonthNames},
    {"weekday", 0, kSecondSunday, kWeekdayNames},
});

constexpr std::uint64_t cron_bit(unsigned value) {
  return std::uint64_t{1} << value;
}

std::vector<std::string_view> cron_parts(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> parts;
  for (std::size_t from = 0; from <= text.size();) {
    const std::size_t end = std::min(text.find_first_of(separators, from), text.size());
    parts.push_back(text.substr(from, end - from));
    from = end + 1;
  }
  return parts;
}

std::optional<unsigned> cron_number(std::string_view text) {
  unsigned number = 0;
  const char* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, number);
  return read.ec == std::errc() && read.ptr == end ? std::optional(number) : std::nullopt;
}

Result<unsigned, std::string> cron_value(const CronField& field, std::string_view text) {
  const auto word = std::ranges::find(field.words, text);
  if (word != field.words.end()) return field.low + static_cast<unsigned>(word - field.words.begin());
  const auto number = cron_number(text);
  if (number && *number >= field.low && *number <= field.high) return *number;
  const std::string words =
      field.words.empty() ? "" : fmt::format(" or {} to {}", field.words.front(), field.words.back());
  return unexpected(fmt::format("the {} must be {} to {}{}, not '{}'", field.name, field.low, field.high,
                                words, printable(text)));
}

// One element of a field's list.
Result<std::uint64_t, std::string> cron_range(const CronField& field, std::string_view text) {
  const std::size_t slash = text.find('/');
  const bool has_step = slash != std::string_view::npos, is_weekday = field.high == kSecondSunday;
  const std::string_view range = text.substr(0, slash);
  const unsigned end = is_weekday ? field.high - 1 : field.high;
  const auto step = has_step ? cron_number(text.substr(slash + 1)) : 1;
  if (!step || *step == 0 || *step > end - field.low + 1)
    return unexpected(fmt::format("the step of the {} must be 1 to {}, not '{}'", field.name,
                                  end - field.low + 1, printable(text.substr(slash + 1))));
  unsigned first = field.low, last = end;
  if (range != "*") {
    const std::size_t dash = range.find('-', 1);
    const auto from = cron_value(field, range.substr(0, dash));
    if (!from) return unexpected(from.error());
    const auto to = dash == std::string_view::npos ? from : cron_value(field, range.substr(dash + 1));
    if (!to) return unexpected(to.error());
    first = *from;
    last = dash == std::string_view::npos && has_step ? std::max(end, first) : *to;
    if (is_weekday && last == 0 && first > 0) last = kSecondSunday;  // fri-sun
    if (last < first)
      return unexpected(fmt::format(
          "the range '{}' of the {} runs backwards; write it as two ranges with a comma", range, field.name));
  }
  std::uint64_t bits = 0;
  for (unsigned value = first; value <= last; value += *step)
    bits |= cron_bit(is_weekday ? value % kSecondSunday : value);
  return bits;
}

std::string cron_word_mistake(std::string_view word) {
  if (word == "@reboot") return "@reboot has no planned times; send that job when your program starts";
  if (word == "@every") return "@every is not cron; give the interval as every, such as --every 5m";
  return "a word stands alone, and is @hourly, @daily, @weekly, @monthly or @yearly";
}

// The lowest bit from `from` on; 64 if there is none.
int first_bit_from(std::uint64_t bits, int from) {
  return std::countr_zero(bits >> from << from);
}

}  // namespace

Result<Cron, std::string> Cron::parse(std::string_view text) {
  if (text.size() > kBytesMax)
    return unexpected(fmt::format("the expression has more than {} bytes", kBytesMax));
  if (text.contains("\u00a0") || text.contains("\u202f"))
    return unexpected(
        "the expression has a non-breaking space, as text from a web page may; type the spaces again");
  std::string lower(text);
  for (char& c : lower)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  std::vector<std::string_view> texts = cron_parts(lower, " \t");
  std::erase(texts, "");
  for (const auto& [word, expression] : kCronWords)
    if (texts.size() == 1 && texts.front() == word) texts = cron_parts(expression, " ");
  if (!texts.empty() && texts.front().starts_with('@')) return unexpected(cron_word_mistake(texts.front()));
  if (texts.size() != kCronFields.size())
    return unexpected(fmt::format(
        "the expression needs five fields (minute, hour, day, month and weekday) such as '30 2 * * *', and has {}",
        texts.size()));

  Cron cron;
  for (const std::size_t field : {kDayField, kWeekdayField})
    if (texts[field] == "?") texts[field] = "*";
  for (std::size_t i = 0; i < texts.size(); ++i)
    for (const std::string_view part : cron_parts(texts[i], ","))
      if (const auto added = cron.add(i, part); !added) return unexpected(added.error());
  // Debian's cron looks only at the first character, so `*/2` counts as a star.
  cron.takes_either_day_ = !texts[2].starts_with('*') && !texts[4].starts_with('*');
  bool day_comes = cron.has_last_day_;
  for (unsigned month = 1; month <= kDaysOfMonthsMax.size(); ++month)
    day_comes |=
        (cron.months_ & cron_bit(month)) != 0 && std::countr_zero(cron.days_) <= kDaysOfMonthsMax[month - 1];
  if (!day_comes)
    return unexpected(fmt::format("the day '{}' never comes in the month '{}'", texts[2], texts[3]));
  if (cron.has_any_day()) return cron;
  return unexpected(fmt::format("the weekday '{}' never falls on the day '{}'", texts[4], texts[2]));
}

Result<void, std::string> Cron::add(std::size_t field, std::string_view part) {
  const std::size_t hash = part.find('#');
  if (field == kDayField && part == "l") {
    has_last_day_ = true;
  } else if (field == kDayField && (part.contains('l') || part.ends_with('w'))) {
    return unexpected(fmt::format("the day must be 1 to 31 or L alone, not '{}'", printable(part)));
  } else if (field == kWeekdayField && (hash != std::string_view::npos || part.ends_with('l'))) {
    if (part == "l")
      return unexpected("the weekday needs its name before L, such as friL for a month's last Friday");
    const auto weekday = cron_value(kCronFields[field], part.substr(0, std::min(hash, part.size() - 1)));
    if (!weekday) return unexpected(weekday.error());
    if (hash == std::string_view::npos) {
      last_weekdays_ |= cron_bit(*weekday % kDaysOfWeek);
      return {};
    }
    const auto week = cron_number(part.substr(hash + 1));
    if (!week || *week == 0 || *week > kWeeksOfMonthMax)
      return unexpected(fmt::format("the number behind the weekday's # must be 1 to 5, not '{}'",
                                    printable(part.substr(hash + 1))));
    counted_weekdays_ |= cron_bit((*week - 1) * kDaysOfWeek + *weekday % kDaysOfWeek);
  } else {
    const auto range = cron_range(kCronFields[field], part);
    if (!range) return unexpected(range.error());
    *std::array{&minutes_, &hours_, &days_, &months_, &weekdays_}[field] |= *range;
  }
  return {};
}

// Each date falls on each weekday in some year.
bool Cron::has_any_day() const {
  for (unsigned month = 1; month <= kDaysOfMonthsMax.size(); ++month) {
    if ((months_ & cron_bit(month)) == 0) continue;
    const auto longest = static_cast<unsigned>(kDaysOfMonthsMax[month - 1]);
    for (unsigned days = month == 2 ? longest - 1 : longest; days <= longest; ++days)
      for (unsigned pair = 0; pair < days * kDaysOfWeek; ++pair)
        if (has_day(pair / kDaysOfWeek + 1, pair % kDaysOfWeek, days)) return true;
  }
  return false;
}

bool Cron::has_every_hour() const {
  return std::popcount(hours_) == 24;
}

bool Cron::has_day(unsigned day, unsigned weekday, unsigned days_of_month) const {
  const bool is_day = (days_ & cron_bit(day)) != 0 || (has_last_day_ && day == days_of_month);
  const std::uint64_t weekdays = weekdays_ | counted_weekdays_ >> ((day - 1) / kDaysOfWeek * kDaysOfWeek) |
                                 (day + kDaysOfWeek > days_of_month ? last_weekdays_ : 0);
  const bool is_weekday = (weekdays & cron_bit(weekday)) != 0;
  return takes_either_day_ ? is_day || is_weekday : is_day && is_weekday;
}

LocalSeconds Cron::next(LocalSeconds after) const {
  namespace chrono = std::chrono;
  const auto from =
      chrono::floor<chrono::minutes>(chrono::sys_seconds(chrono::seconds(after))) + chrono::minutes(1);
  chrono::sys_days day = chrono::floor<chrono::days>(from);
  for (auto minute_of_day = static_cast<int>((from - day).count());;
       minute_of_day = 0, day += chrono::days(1)) {
    const chrono::year_month_day date(day);
    if ((months_ & cron_bit(static_cast<unsigned>(date.month()))) == 0) {
      day = chrono::sys_days(date.year() / date.month() / chrono::last);
      continue;
    }
    const auto days_of_month = static_cast<unsigned>((date.year() / date.month() / chrono::last).day());
    if (!has_day(static_cast<unsigned>(date.day()), chrono::weekday(day).c_encoding(), days_of_month))
      continue;
    const int first_hour = minute_of_day / 60;
    for (int hour = first_bit_from(hours_, first_hour); hour < 24; hour = first_bit_from(hours_, hour + 1))
      if (const int minute = first_bit_from(minutes_, hour == first_hour ? minute_of_day % 60 : 0);
          minute < 60)
        return chrono::sys_seconds(day + chrono::hours(hour) + chrono::minutes(minute))
            .time_since_epoch()
            .count();
  }
}

}  // namespace kontiki::calendar
