#include "recovery/copies.h"

#include <algorithm>
#include <tuple>

namespace kontiki::recovery {

Copies::Copies(const Case& the_case, LogId log_id) {
  for (const Report& report : the_case.reports)
    if (const auto copy = report.copies.find(log_id); copy != report.copies.end())
      all_.emplace_back(report.broker, &copy->second);
}

Configuration Copies::members(const Configuration& first) const {
  return all_.empty() ? first : best(false).second->members.value_or(first);
}

bool Copies::is_quorum(const Configuration& members, const MemberOf& member_of, bool must_start) const {
  const auto is_majority_of = [&](const std::vector<NodeId>& voters) {
    const auto count = std::ranges::count_if(all_, [&](const Held& held) {
      const auto& [broker, copy] = held;
      return !copy->in_doubt && !(must_start && copy->is_broken) &&
             Configuration::has(voters, member_of(broker));
    });
    return 2 * count > std::ssize(voters);
  };
  return is_majority_of(members.voters) && (members.outgoing.empty() || is_majority_of(members.outgoing));
}

bool Copies::have_majority(const Configuration& members, const MemberOf& member_of) const {
  return is_quorum(members, member_of, false);
}

bool Copies::is_sound_somewhere(const Lost& lost) const {
  for (Index next = lost.first; next <= lost.last;) {
    Index reached = next - 1;
    for (const auto& [broker, copy] : all_) {
      if (copy->in_doubt || copy->is_broken || next <= copy->start) continue;
      const auto hole = std::ranges::find_if(copy->lost, [&](const Lost& one) { return one.last >= next; });
      reached = std::max(reached, hole == copy->lost.end() ? copy->last.index : hole->first - 1);
    }
    if (reached < next) return false;
    if (reached >= lost.last) break;
    next = reached + 1;
  }
  return true;
}

bool Copies::can_go_on(const Configuration& members, const MemberOf& member_of) const {
  return is_quorum(members, member_of, true) && std::ranges::all_of(all_, [&](const Held& held) {
           const Copy& copy = *held.second;
           return copy.in_doubt || copy.is_broken ||
                  std::ranges::all_of(copy.lost, [&](const Lost& lost) { return is_sound_somewhere(lost); });
         });
}

Copies::Held Copies::best(bool has_majority) const {
  return *std::ranges::max_element(all_, {}, [&](const Held& held) {
    const Copy& copy = *held.second;
    std::int64_t lost_offsets = 0;
    for (const Lost& lost : copy.lost) lost_offsets += lost.to - lost.from + 1;
    return std::tuple(!(has_majority && copy.in_doubt), copy.last.term, copy.last.index, !copy.lacks_state,
                      -lost_offsets);
  });
}

Term Copies::term() const {
  Term highest;
  for (const auto& [broker, copy] : all_) highest = std::max({highest, copy->term, copy->last.term});
  return highest;
}

std::uint64_t Copies::epoch() const {
  std::uint64_t highest = 0;
  for (const auto& [broker, copy] : all_)
    highest = std::max(highest, copy->members ? copy->members->epoch : 0);
  return highest;
}

}  // namespace kontiki::recovery
