// Problem: why `kontiki recover` cannot go on. The design of this module is in docs/design/repair.md.
#pragma once

#include "base/result.h"
#include "storage/store_types.h"

#include <cstdint>
#include <string>
#include <utility>

namespace kontiki::recovery {

struct Problem {
  enum class Kind : std::uint8_t { kUsage, kNotFound, kDisk, kDamaged };
  Kind kind = Kind::kUsage;
  std::string message;  // what, where, what to do
};

template <typename T>
using Outcome = Result<T, Problem>;

inline unexpected<Problem> failed(Problem::Kind kind, std::string message) {
  return unexpected(Problem{kind, std::move(message)});
}
inline unexpected<Problem> failed(const storage::Error& error) {
  return failed(error.is_damage() ? Problem::Kind::kDamaged : Problem::Kind::kDisk, error.message);
}

}  // namespace kontiki::recovery
