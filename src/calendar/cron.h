// Cron: an expression of five fields, and the local times that it matches. It knows no zone. A value.
#pragma once

#include "base/result.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace kontiki::calendar {

// A time on the calendar and clock of some zone, in seconds since its 1970-01-01 00:00.
using LocalSeconds = std::int64_t;

class Cron {
 public:
  static constexpr std::size_t kBytesMax = 512;

  // Reads minute, hour, day, month and weekday, or a word such as @daily. A field is a list of `*`, `5`, `1-5`, `*/10`,
  // `0-30/5` and `5/15`. Months and weekdays may be names.
  // The day may be `L`, the last of its month. The weekday may be `fri#2` or `friL`, the second or last of its month. Both
  // take `?` for `*`. An error is a sentence that names the field.
  static Result<Cron, std::string> parse(std::string_view text);

  // The first matching minute that begins later than `after`. Every expression has one within forty years.
  LocalSeconds next(LocalSeconds after) const;
  bool has_every_hour() const;

  friend bool operator==(const Cron&, const Cron&) = default;

 private:
  Cron() = default;
  Result<void, std::string> add(std::size_t field, std::string_view part);
  bool has_day(unsigned day, unsigned weekday, unsigned days_of_month) const;
  bool has_any_day() const;

  // A bit for each value. Sunday is weekday 0.
  std::uint64_t minutes_ = 0;
  std::uint64_t hours_ = 0;
  std::uint64_t days_ = 0;
  std::uint64_t months_ = 0;
  std::uint64_t weekdays_ = 0;
  std::uint64_t counted_weekdays_ = 0;  // seven bits for each of a month's five weeks
  std::uint64_t last_weekdays_ = 0;
  bool has_last_day_ = false;
  bool takes_either_day_ = false;  // neither day nor weekday begins with a star
};

}  // namespace kontiki::calendar
