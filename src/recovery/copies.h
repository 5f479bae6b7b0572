// Copies: the survivors' copies of one log, and what can be told by comparing them. Pure.
#pragma once

#include "recovery/report.h"

#include <functional>
#include <utility>
#include <vector>

namespace kontiki::recovery {

class Copies {
 public:
  using Held = std::pair<NodeId, const Copy*>;
  // The case must outlive it.
  Copies(const Case& the_case, LogId log_id);

  const std::vector<Held>& all() const { return all_; }
  // The newest configuration that a copy has; `first` if none has one.
  Configuration members(const Configuration& first) const;
  // Whether the copies that have forgotten nothing are a majority. They then have every committed entry.
  // `member_of` gives a broker's name in the configuration.
  using MemberOf = std::function<NodeId(NodeId)>;
  bool have_majority(const Configuration& members, const MemberOf& member_of) const;
  // Whether brokers can elect a leader from them, and mend each copy from the others.
  bool can_go_on(const Configuration& members, const MemberOf& member_of) const;
  // The copy with the highest last term, then index, as in an election. Requires that there is one.
  Held best(bool has_majority) const;
  Term term() const;            // the highest
  std::uint64_t epoch() const;  // likewise

 private:
  bool is_quorum(const Configuration& members, const MemberOf& member_of, bool must_start) const;
  bool is_sound_somewhere(const Lost& lost) const;

  std::vector<Held> all_;  // by broker
};

}  // namespace kontiki::recovery
