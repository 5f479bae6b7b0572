#include "broker/cluster/recovered_files.h"

#include "base/log.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>
#include <vector>

namespace kontiki::broker {
namespace {

// An empty folder "<id>.seen-<ms since 1970>" stands beside each recovery's folder.
constexpr std::string_view kSeenInfix = ".seen-";

std::optional<std::int64_t> seen_ms_in(std::string_view mark) {
  const std::string_view digits = mark.substr(mark.find(kSeenInfix) + kSeenInfix.size());
  std::int64_t ms = 0;
  const auto [end, error] = std::from_chars(digits.begin(), digits.end(), ms);
  return error == std::errc() && end == digits.end() && ms >= 0 ? std::optional(ms) : std::nullopt;
}

void warn_unless_done(const env::DiskResult<void>& done, std::string_view action, const std::string& path) {
  if (!done)
    log(LogLevel::kWarning, "Cannot {} {}: {}. The broker tries again in a minute.", action, path,
        env::to_string(done.error()));
}

}  // namespace

void expire_recovered_files(env::Disk& disk, const std::string& data_dir, std::int64_t keep_ms,
                            std::int64_t steady_ms, WallAhead ahead) {
  const std::string dir = data_dir + "/recovered/";
  const std::vector<std::string> names =
      disk.list(data_dir + "/recovered").value_or(std::vector<std::string>());
  for (const std::string& name : names) {
    if (name.contains(kSeenInfix)) continue;
    const auto content = disk.list(dir + name);
    if (!content) continue;
    const std::string prefix = fmt::format("{}{}", name, kSeenInfix);
    const auto mark = std::ranges::find_if(names, [&](const std::string& one) {
      return one.starts_with(prefix) && seen_ms_in(one).has_value();
    });
    if (mark == names.end()) {
      const std::string path = fmt::format("{}{}{}", dir, prefix, steady_ms + ahead.dating_ms);
      warn_unless_done(disk.make_dirs(path), "create", path);
    } else if (keep_ms == 0 || steady_ms + ahead.expiring_ms - *seen_ms_in(*mark) < keep_ms) {
      continue;
    } else if (!content->empty()) {
      log(LogLevel::kInfo, "Deleting {}{}, because its time of --keep-recovered is over.", dir, name);
      disk.empty_async(dir + name);
    } else {
      for (const std::string& path : {dir + name, dir + *mark})
        warn_unless_done(disk.remove_all(path), "remove", path);
    }
  }
}

}  // namespace kontiki::broker
