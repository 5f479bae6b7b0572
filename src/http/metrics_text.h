// The broker's counters as Prometheus text (exposition format 0.0.4). A pure function of what was collected:
// no registry, no locks. Names: kontiki_*, with the unit; counters end in _total.
#pragma once

#include "broker/shard/metrics.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::http {

inline constexpr std::string_view kMetricsContentType = "text/plain; version=0.0.4; charset=utf-8";

// What only the operating system knows; the composition root asks it.
struct ProcessFacts {
  struct Provider {
    std::string issuer;
    std::uint64_t keys = 0;
    std::uint64_t failures = 0;  // of the last fetches, in a row
  };
  std::uint64_t resident_bytes = 0;
  std::uint64_t open_files = 0;
  double cpu_seconds = 0;
  std::uint64_t disk_total_bytes = 0;  // of the file system that has the data
  std::uint64_t disk_free_bytes = 0;
  std::optional<std::int64_t> certificate_days = {};  // until the first of ours expires; none: there are none
  std::string version;
  std::uint64_t virtual_bytes = 0;
  std::uint64_t open_files_max = 0;
  std::int64_t started_ms = 0;           // by the wall clock
  std::vector<Provider> providers = {};  // of identities
  struct Backups {
    std::int64_t every_ms = 0;
    // Only the metadata's leader knows it.
    std::optional<std::int64_t> age_ms = {};
  };
  // None without --backup-to.
  std::optional<Backups> backups = {};
};

struct Vitals {
  bool ready = false;
  std::int64_t uptime_us = 0;
  std::optional<ProcessFacts> process;
};

std::string metrics_text(const broker::Metrics& metrics, const Vitals& vitals);

}  // namespace kontiki::http
