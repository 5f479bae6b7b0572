// The health check goes by the traits of findings. Only at level 12 do the words of 0.7.0 stand for them.
#include "broker/cluster/health/finding_traits.h"

#include "broker/cluster/health/status_call.h"

#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

FindingTraits traits_of_words(const std::string& text, const std::string& advice) {
  std::vector<ReportedFinding> findings{{.text = text, .advice = advice}};
  take_told_traits(findings, {});
  return findings.front().traits;
}

std::vector<ReportedFinding> sent_at(std::uint32_t level, const std::vector<ReportedFinding>& findings) {
  const SettingsStatusCall::Answer sent{.status = {.findings = findings},
                                        .traits = traits_to_tell(findings, level)};
  auto got = decode_answer<SettingsStatusCall>(encode_answer<SettingsStatusCall>(sent)).value();
  take_told_traits(got.status.findings, got.traits);
  return got.status.findings;
}

TEST(ToldTraits, DoNotDependOnTheWords) {
  const std::vector<ReportedFinding> findings{
      {.advice = "Stop broker 2 only if you like."},
      {.advice = "Any words.",
       .traits = {.has_lost_vote = true, .advises_a_stop = true, .stops_partition = true}}};
  EXPECT_EQ(sent_at(metadata::kLevelOfFindingTraits, findings), findings);
}

TEST(ToldTraits, AreLeftOutForTheReleaseBefore) {
  const std::vector<ReportedFinding> findings{{.traits = {.has_lost_vote = true}}};
  EXPECT_TRUE(traits_to_tell(findings, metadata::kLevelMin).empty());
}

TEST(FindingWording, TellsOfALostVote) {
  EXPECT_TRUE(traits_of_words("its only copy, on broker 1, is damaged", "").has_lost_vote);
  EXPECT_TRUE(traits_of_words("", "Kontiki refills it if other replicas exist.").has_lost_vote);
  EXPECT_FALSE(
      traits_of_words("the copy on broker 1 is damaged", "Kontiki writes its snapshot anew.").has_lost_vote);
}

TEST(FindingWording, TellsOfAStopOfABroker) {
  EXPECT_TRUE(traits_of_words("", "Stop broker 1, and copy /d to save them.").advises_a_stop);
  EXPECT_TRUE(traits_of_words("", "Run `kontiki recover --data /d`.").advises_a_stop);
  EXPECT_FALSE(traits_of_words("", "See `kontiki recover --help`.").advises_a_stop);
}

TEST(FindingWording, TellsOfAStoppedPartition) {
  EXPECT_TRUE(
      traits_of_words("", "The partition stops there, because its state depends on the lost data. To go on")
          .stops_partition);
  EXPECT_FALSE(traits_of_words("", "The partition serves nothing while it has no leader.").stops_partition);
}

}  // namespace
}  // namespace kontiki::broker
