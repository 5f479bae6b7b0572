// JobKeeper: copies what no Fetch carries: the unfinished jobs of each share group, and the records that wait for their
// delivery. A promoted copy then has what a restore has. Owned by the Steward.
#pragma once

#include "kafka/messages/copy_jobs.h"
#include "kafka_client/mirrors/copied_state.h"
#include "kafka_client/mirrors/queue_state.h"
#include "mirror/keepers/fact_follower.h"
#include "mirror/keepers/history_guard.h"

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace kontiki::mirror {

class JobKeeper {
 public:
  JobKeeper(Work& work, HistoryGuard& guard) : work_(work), guard_(guard) {}

  // `groups` are those of the source. It skips the partitions whose counts have not changed since the last round. The last
  // round before a promotion also looks for groups where they are unlikely. A failure does not stop the other partitions.
  Task<> round(const FollowedTopics& topics, const std::vector<kafka_client::Group>& groups, bool is_last);
  // The share groups that read the copies, by the last round.
  const std::set<std::string>& readers() const { return readers_; }
  void report(std::vector<std::string>& notes) const;

 private:
  using Counts = std::array<std::int64_t, 10>;
  // A group in a partition. The empty group stands for the waiting records.
  struct Spot {
    std::string group = {};
    TopicPartition at = {};
    const Followed* topic = nullptr;
    std::int64_t start = -1;  // -1: the group has not begun here
    Counts counts = {};
    std::int64_t copy_end = -1;
    std::string target = {};       // of its dead letters or due records; empty: none
    std::string results = {};      // the topic of its results; empty: none
    bool awaits_redriven = false;  // the jobs of its finished letters have not arrived
    // The copy may lack members that its finished jobs have added.
    bool awaits_members = false;
    // The source has steps, calls or children here.
    bool has_steps = false;
  };
  struct Copied {
    Counts counts = {};
    std::int64_t copy_end = -1;
    std::int64_t at_us = 0;
    std::set<std::uint64_t> pages = {};  // digests
    std::uint64_t round = 0;
    std::int64_t first_finished = 0;  // offsets of the first page
    FactFollower facts = {};
    bool may_have_steps = true;
  };
  struct Reader {
    std::string group;
    const FollowedTopics::value_type* only = nullptr;  // null: it may read any topic
  };

  Task<std::vector<Reader>> find_readers(const FollowedTopics& topics,
                                         const std::vector<kafka_client::Group>& groups, bool is_last);
  Task<> find_spots(const FollowedTopics& topics, const Reader& reader, std::vector<Spot>& into);
  Task<> hold_topics(const std::string& group, const std::map<std::string, TopicId>& topics);
  Task<std::string> letter_topic_of(const Reader& reader);
  Task<> copy_unless_late(Spot& spot, bool is_last);
  Task<> copy_spot(Spot& spot);
  Task<bool> copy_unfinished(Spot& spot, Copied& copied);

  // job_keeper_state.cc
  Task<> read_ties();
  Task<> copy_lineages();
  Task<> copy_facts(Spot& spot, Copied& copied, kafka_client::Carrier carrier);
  Task<> await_members(Spot& spot);
  Task<> await_redriven(Spot& spot, Copied& copied, const kafka::CopyJobsRequest& page);

  Task<> copy_waiting(const Spot& spot);
  Task<bool> has_arrived(const std::string& target);
  Task<> await_target(const std::string& target);
  Task<bool> apply(const Spot& spot, kafka::CopyJobsRequest page);
  Task<bool> send(const Spot& spot, kafka::CopyJobsRequest page);

  Work& work_;
  HistoryGuard& guard_;
  const FollowedTopics* topics_ = nullptr;    // while a round runs
  std::set<std::string> late_targets_;        // in this round
  std::set<std::string> shown_late_targets_;  // in the last one
  bool is_from_kontiki_ = false;
  bool are_redriven_late_ = false;         // in this round
  kafka_client::TiesByTopic ties_;         // at the source; empty for Kafka
  std::vector<std::string> late_letters_;  // sentences, of the last round
  std::uint64_t round_ = 0;
  std::set<std::string> readers_;
  std::map<std::string, std::map<std::string, TopicId>> holds_;  // by reader
  std::map<std::tuple<std::string, TopicId, std::int32_t>, Copied> copied_;
};

}  // namespace kontiki::mirror
