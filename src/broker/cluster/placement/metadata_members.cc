#include "broker/cluster/placement/metadata_members.h"

#include "metadata/placement/zones.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <tuple>

namespace kontiki::broker {
namespace {

// The votes go to the brokers with the best claims.
enum class VoteClaim : std::uint8_t {
  kSeed,
  kVoter,
  kLearner,
  kDrainedVoter,
  kDrainedLearner,
  kLostVoter,
  kNone
};

VoteClaim claim_of(const VoteCandidate& broker, const Configuration& now) {
  const bool votes = Configuration::has(now.voters, broker.member);
  if (!votes && !broker.keeps_up) return VoteClaim::kNone;
  if (broker.must_vote) return VoteClaim::kSeed;
  if (broker.is_lost) return votes ? VoteClaim::kLostVoter : VoteClaim::kNone;
  if (broker.is_drained) return votes ? VoteClaim::kDrainedVoter : VoteClaim::kDrainedLearner;
  return votes ? VoteClaim::kVoter : VoteClaim::kLearner;
}

// An even number of votes outlives no more deaths than one less. Two are worse than one.
std::size_t odd_at_most(std::size_t count) {
  return count % 2 == 1 || count == 0 ? count : count - 1;
}

std::size_t votes_among(std::size_t brokers, std::size_t seeds) {
  const std::size_t full = std::max(seeds, kMetadataVoters);
  if (brokers >= full) return full;
  return brokers == seeds ? seeds : odd_at_most(brokers);
}

// Of four votes in three racks, one rack has two, and its loss leaves no majority. Three votes outlive that.
std::size_t votes_for_zones(const std::vector<VoteCandidate>& brokers, std::size_t votes) {
  metadata::Zones zones;
  for (const VoteCandidate& broker : brokers)
    if (!broker.is_drained) zones.add(broker.rack);
  while (zones.are_enough() && votes > kMetadataVoters && !zones.can_spread(votes)) --votes;
  return votes;
}

// Drained brokers count unless the others could decide nothing without them.
std::size_t votes_wanted(const std::vector<VoteCandidate>& brokers, std::size_t seeds) {
  const std::size_t all = votes_among(brokers.size(), seeds);
  const auto staying =
      static_cast<std::size_t>(std::ranges::count(brokers, false, &VoteCandidate::is_drained));
  return staying == 0 || 2 * staying > all ? all : odd_at_most(staying);
}

// The best first. Among the brokers that stay, a rack with fewer votes counts more than a vote that a broker has.
std::vector<const VoteCandidate*> best_claims(const std::vector<VoteCandidate>& brokers,
                                              const Configuration& now, std::size_t count) {
  std::vector<const VoteCandidate*> left, chosen;
  for (const VoteCandidate& broker : brokers)
    if (claim_of(broker, now) != VoteClaim::kNone) left.push_back(&broker);
  const auto rank = [&](const VoteCandidate* broker) {
    const auto in_rack = std::ranges::count(chosen, broker->rack, &VoteCandidate::rack);
    const VoteClaim claim = claim_of(*broker, now);
    const bool stays = claim == VoteClaim::kVoter || claim == VoteClaim::kLearner;
    return std::tuple(stays ? VoteClaim::kVoter : claim, stays ? in_rack : 0, claim, !broker->keeps_up,
                      in_rack, broker->member);
  };
  while (chosen.size() < count && !left.empty()) {
    const auto best = std::ranges::min_element(left, {}, rank);
    chosen.push_back(*best);
    left.erase(best);
  }
  return chosen;
}

// A learner of a single voter lacks the newest entry for a moment after each commit.
bool awaits_better_claim(const std::vector<VoteCandidate>& brokers,
                         const std::vector<const VoteCandidate*>& chosen, const Configuration& now) {
  const auto stays = [](const VoteCandidate& broker) { return !broker.is_drained && !broker.is_lost; };
  const auto leaves = [&](const VoteCandidate* broker) { return !broker->must_vote && !stays(*broker); };
  return std::ranges::any_of(chosen, leaves) &&
         std::ranges::any_of(brokers, [&](const VoteCandidate& broker) {
           return stays(broker) && claim_of(broker, now) == VoteClaim::kNone;
         });
}

}  // namespace

MetadataMembers metadata_members(const Configuration& now, std::size_t seeds,
                                 const std::vector<VoteCandidate>& brokers,
                                 const std::vector<NodeId>& greeted) {
  MetadataMembers members{.next = now};
  const std::size_t wanted = votes_for_zones(brokers, votes_wanted(brokers, seeds));
  std::vector<const VoteCandidate*> chosen = best_claims(brokers, now, wanted);
  const bool is_short = chosen.size() < wanted;
  if (is_short) chosen.resize(odd_at_most(chosen.size()));
  std::vector<NodeId> voters;
  voters.reserve(chosen.size());
  for (const VoteCandidate* broker : chosen) voters.push_back(broker->member);
  std::ranges::sort(voters);
  // From the joint configuration on, nothing is committed without a majority of the new voters.
  const auto able = static_cast<std::size_t>(std::ranges::count(chosen, true, &VoteCandidate::keeps_up));
  if (2 * able > voters.size() && (!is_short || voters.size() > now.voters.size()))
    members.next.voters = voters;
  members.is_waiting = is_short || members.next.voters != voters || awaits_better_claim(brokers, chosen, now);

  std::set<NodeId> learners(greeted.begin(), greeted.end());
  for (const VoteCandidate& broker : brokers) learners.insert(broker.member);
  for (const NodeId voter : members.next.voters) learners.erase(voter);
  members.next.learners.assign(learners.begin(), learners.end());
  return members;
}

}  // namespace kontiki::broker
