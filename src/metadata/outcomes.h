// Outcomes: the answers to the newest commands, by their tokens. So a repeated command changes nothing. A value; part of
// the Cluster.
#pragma once

#include "base/bytes_io.h"
#include "metadata/changes.h"

#include <deque>
#include <optional>
#include <unordered_map>

namespace kontiki::metadata {

class Outcomes {
 public:
  std::optional<Outcome> find(const Uuid& token) const;
  // It ignores a zero token, and forgets the oldest one when it is full.
  void remember(const Uuid& token, const Outcome& outcome);

  void write(ByteWriter& out) const;
  bool read(ByteReader& in);
  friend bool operator==(const Outcomes&, const Outcomes&) = default;

 private:
  // The oldest is first. Bounded by limits::kMetadataTokensRemembered.
  std::deque<Uuid> tokens_;
  std::unordered_map<Uuid, Outcome> outcomes_;
};

}  // namespace kontiki::metadata
