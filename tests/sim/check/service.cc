#include "sim/check/service.h"

#include <fmt/format.h>

namespace kontiki::sim {

void Service::served(const std::string& entry, const std::string& partition, std::int64_t now_us) {
  excused_us_[entry][partition] = now_us;
}

void Service::not_ready(const std::string& entry, std::int64_t now_us) {
  for (auto& [partition, at_us] : excused_us_[entry]) at_us = now_us;
}

std::string Service::check(std::int64_t now_us) const {
  for (const auto& [entry, partitions] : excused_us_)
    for (const auto& [partition, at_us] : partitions)
      if (now_us - at_us > gap_us_)
        return fmt::format("{} has acknowledged nothing by way of {} for {} ms, though its majority is sound",
                           partition, entry, (now_us - at_us) / 1000);
  return {};
}

std::size_t Service::ways() const {
  std::size_t count = 0;
  for (const auto& [entry, partitions] : excused_us_) count += partitions.size();
  return count;
}

}  // namespace kontiki::sim
