// JobFigures: the tries of a queue in some time, in all and by the name of their jobs. Values.
#pragma once

#include "broker/queue/figures/durations.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace kontiki::broker {

struct TryFigures {
  std::uint64_t succeeded = 0;
  std::uint64_t failed = 0;
  Durations runs = {};  // from the delivery to the end of the try

  std::uint64_t tries() const { return succeeded + failed; }
  void add(const TryFigures& other);
  friend bool operator==(const TryFigures&, const TryFigures&) = default;
};

struct JobFigures {
  static constexpr std::size_t kNamesMax = 100;

  TryFigures all = {};
  Durations waits = {};                          // from ready to the first delivery
  std::map<std::string, TryFigures> names = {};  // Invariant: `all` has these tries, too.

  void add(const JobFigures& other);
  void keep_busiest_names(std::size_t count);
  friend bool operator==(const JobFigures&, const JobFigures&) = default;
};

}  // namespace kontiki::broker
