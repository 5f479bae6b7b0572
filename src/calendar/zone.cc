#include "calendar/zone.h"

#include "base/printable.h"
#include "base/utf8.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctz/time_zone.h>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>
#include <vector>

namespace kontiki::calendar {
namespace {

constexpr std::size_t kZoneNameBytesMax = 64;
constexpr cctz::civil_second kLocalEpoch(1970, 1, 1);

// Versions are a year and letters, so a newer one sorts after an older one. An unknown one is empty.
std::string tzdata_version_in(const std::filesystem::path& folder) {
  constexpr std::streamsize kWordBytesMax = 32;
  std::ifstream file(folder / "tzdata.zi");
  std::string mark, word, version;
  for (std::string* part : {&mark, &word, &version}) {
    file.width(kWordBytesMax);
    file >> *part;
  }
  const bool is_version = mark == "#" && word == "version" && version.find_first_not_of("0123456789") == 4;
  return is_version ? version : "";
}

// The archive and the image have their tzdata beside the program. The folder with the newest rules comes first. The other one
// supplies the zones that it lacks, such as the old names that Debian 13 has moved to a package of their own.
std::vector<std::filesystem::path> installed_zone_folders() {
  std::error_code error;
  const std::filesystem::path of_system = "/usr/share/zoneinfo";
  const auto own = std::filesystem::read_symlink("/proc/self/exe", error).parent_path() / "zoneinfo";
  if (error || !std::filesystem::is_directory(own, error)) return {of_system};
  if (tzdata_version_in(of_system) > tzdata_version_in(own)) return {of_system, own};
  return {own, of_system};
}

std::vector<std::filesystem::path> zone_folders() {
  std::error_code error;
  if (const char* named = std::getenv("TZDIR"); named != nullptr && *named != 0)
    return {std::filesystem::absolute(named, error)};
  static const std::vector<std::filesystem::path> kInstalled = installed_zone_folders();
  return kInstalled;
}

// The name becomes a path. The folder's other files, such as localtime and right/UTC, begin with a small letter.
bool is_zone_name(std::string_view name) {
  const auto is_capital = [](char c) { return c >= 'A' && c <= 'Z'; };
  const auto is_legal = [&](char c) {
    return is_capital(c) || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
           std::string_view("/_+-").contains(c);
  };
  return !name.empty() && name.size() <= kZoneNameBytesMax && is_capital(name.front()) &&
         !name.contains("//") && name != "Factory" && std::ranges::all_of(name, is_legal);
}

bool is_same_but_for_case(std::string_view one, std::string_view other) {
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
  return std::ranges::equal(one, other, {}, lower, lower);
}

std::optional<std::string> spelling_in(const std::filesystem::path& folder, std::string_view name) {
  std::filesystem::path spelled;
  for (const std::filesystem::path& part : std::filesystem::path(name)) {
    std::error_code error;
    std::filesystem::directory_iterator at(folder / spelled, error);
    const std::filesystem::directory_iterator end;
    while (!error && at != end && !is_same_but_for_case(at->path().filename().native(), part.native()))
      at.increment(error);
    if (error || at == end) return std::nullopt;
    spelled /= at->path().filename();
  }
  if (!is_same_but_for_case(spelled.native(), name)) return std::nullopt;
  return spelled.native();
}

}  // namespace

std::string tzdata_version() {
  const std::string version = tzdata_version_in(zone_folders().front());
  return version.empty() ? "unknown" : printable(version);
}

Zone::Zone(const cctz::time_zone& rules) : rules_(std::make_shared<const cctz::time_zone>(rules)) {}

Result<Zone, std::string> Zone::find(std::string_view name) {
  if (name == kUtc) return Zone(cctz::utc_time_zone());
  const std::vector<std::filesystem::path> folders = zone_folders();
  std::error_code error;
  // cctz remembers each name that it was asked for, so it gets only those of files.
  for (const std::filesystem::path& folder : folders)
    if (cctz::time_zone rules; is_zone_name(name) && std::filesystem::is_regular_file(folder / name, error) &&
                               cctz::load_time_zone(folder / name, &rules))
      return Zone(rules);
  if (!std::filesystem::exists(folders.front() / "Europe", error))
    return unexpected(
        fmt::format("there are no time zones in {}; install the package tzdata", folders.front().string()));
  return unexpected(
      fmt::format("'{}' is not a known time zone; use a name of IANA's list, such as Europe/Berlin",
                  printable(short_text(name, kZoneNameBytesMax))));
}

std::string Zone::spelling_of(std::string_view name) {
  if (is_same_but_for_case(name, kUtc)) return std::string(kUtc);
  for (const std::filesystem::path& folder : zone_folders())
    if (const auto spelled = spelling_in(folder, name)) return *spelled;
  return std::string(name);
}

Zone::Moments Zone::moments_of(LocalSeconds local) const {
  const cctz::time_zone::civil_lookup found = rules_->lookup(kLocalEpoch + local);
  const bool is_skipped = found.kind == cctz::time_zone::civil_lookup::SKIPPED;
  return {.first_s = (is_skipped ? found.trans : found.pre).time_since_epoch().count(),
          .last_s = (is_skipped ? found.trans : found.post).time_since_epoch().count(),
          .change_s = found.trans.time_since_epoch().count(),
          .is_skipped = is_skipped};
}

LocalSeconds Zone::local_at(std::int64_t time_s) const {
  return time_s + rules_->lookup(cctz::time_point<cctz::seconds>(cctz::seconds(time_s))).offset;
}

std::string Zone::text_at(std::int64_t time_ms) const {
  const cctz::time_point<std::chrono::milliseconds> time{std::chrono::milliseconds(time_ms)};
  return cctz::format(time_ms % 1000 == 0 ? "%Y-%m-%dT%H:%M:%S%Ez" : "%Y-%m-%dT%H:%M:%E3S%Ez", time, *rules_);
}

Result<Zone, std::string> Zones::find(std::string_view name) {
  if (const auto known = found_.find(name); known != found_.end()) return known->second;
  auto zone = Zone::find(name);
  if (zone) found_.emplace(name, *zone);
  return zone;
}

}  // namespace kontiki::calendar
