// Zone: a time zone of IANA's list, with its summer time. The library cctz reads it from tzdata, once in a process.
// A cheap value; any thread. See docs/design/jobs.md.
#pragma once

#include "base/result.h"
#include "calendar/cron.h"

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace cctz {
class time_zone;
}

namespace kontiki::calendar {

inline constexpr std::string_view kUtc = "UTC";

// The release of tzdata from which Zone::find() reads, such as "2026f", or "unknown". It reads files.
std::string tzdata_version();

class Zone {
 public:
  // It looks at a file, unless the name is kUtc. An error is a sentence.
  static Result<Zone, std::string> find(std::string_view name);

  // The name in the letter case of tzdata, as find() needs it. An unknown name stays as it is. It may read folders.
  static std::string spelling_of(std::string_view name);

  // The moments at which the zone's clocks show a local time, in seconds since 1970.
  struct Moments {
    std::int64_t first_s = 0;   // for a skipped time: the end of the gap
    std::int64_t last_s = 0;    // later only for a time that is repeated
    std::int64_t change_s = 0;  // of the clocks, for a time that is skipped or repeated
    bool is_skipped = false;
  };
  Moments moments_of(LocalSeconds local) const;
  LocalSeconds local_at(std::int64_t time_s) const;
  // "2027-03-28T03:00:00+02:00", with a fraction if the time has one.
  std::string text_at(std::int64_t time_ms) const;

 private:
  explicit Zone(const cctz::time_zone& rules);

  std::shared_ptr<const cctz::time_zone> rules_;
};

// Remembers the zones that were found, so that it looks at each file once. Used on one thread.
class Zones {
 public:
  Result<Zone, std::string> find(std::string_view name);

 private:
  std::map<std::string, Zone, std::less<>> found_;  // bounded by the files of tzdata
};

}  // namespace kontiki::calendar
