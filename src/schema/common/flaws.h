// Flaws: decides about the mistakes that other registries accept, such as an Avro default of the wrong type. A stored
// schema may have any of them. A new schema may keep the ones of its predecessor. One object serves one parse().
#pragma once

#include "schema/common/fault.h"

#include <set>

namespace kontiki::schema {

class Flaws {
 public:
  enum class Mode : std::uint8_t { kIgnore, kCollect, kRefuseNew };

  void set_mode(Mode mode) { mode_ = mode; }
  bool are_ignored() const { return mode_ == Mode::kIgnore; }
  // Two flaws are the same if their messages and details are. Throws a Fault for a new flaw of a new schema.
  void note(Place place, std::string message, std::string_view detail = {}) {
    if (are_ignored()) return;
    const std::size_t key = std::hash<std::string>()(fmt::format("{}\n{}", message, detail));
    if (mode_ == Mode::kCollect) inherited_.insert(key);
    if (!inherited_.contains(key)) throw Fault{std::move(message), place};
  }

 private:
  Mode mode_ = Mode::kIgnore;
  std::set<std::size_t> inherited_;  // hashes; bounded by kTokensMax
};

}  // namespace kontiki::schema
