// Letters: the open letters of a dead-letter topic, which are neither sent back nor dropped. It reads them, sends them back
// or drops them, a step at a time, partition after partition. Letters that arrive after open() are left alone, so a job
// that fails again at once does not keep it going. The commands, the HTTP API and SQS's move tasks use it.
//
// One step runs at a time. The client outlives it, and it outlives its Tasks.
#pragma once

#include "kafka/dead_letter.h"
#include "kafka/messages/redrive_dead_letters.h"
#include "kafka_client/client.h"
#include "kafka_client/jobs/broken_flows.h"
#include "kafka_client/jobs/later_steps.h"
#include "kafka_client/jobs/offset_ranges.h"
#include "kafka_client/jobs/text_filter.h"
#include "kafka_client/lost_offsets.h"
#include "kafka_client/offsets.h"
#include "records/fetched_records.h"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

struct LetterChoice {
  std::vector<OffsetRange> ranges = {};    // empty: all partitions
  std::string words = {};                  // that the reason contains, or its row in a list
  std::optional<std::string> reason = {};  // the whole reason
  std::optional<std::string> origin = {};  // the topic
  bool takes_jobs = false;  // also the records of a queue that are no letters, as a move task of SQS does
  TextFilter text = {};

  bool looks_at_headers() const { return !words.empty() || reason || origin || !text.is_empty(); }
  bool takes(const kafka::DeadLetter& letter) const;
};

struct LetterMove {
  bool drops = false;
  std::string target = {};  // empty: the topic that each letter names
  bool is_dry_run = false;
  // The letter of a follower or a unique job that cannot go stays, and is not refused. So does an expired one, and one
  // whose queue is deleted. The caller must then report flows() and expired().
  bool passes_followers = false;
  bool with_expired = false;  // jobs whose ttl is over go back too
  bool from_start = false;    // the jobs go back without their steps
  // continue_flows() reads the open letters for at most so long in a pass, and in all for about three times that. 0 is no
  // limit. The caller must otherwise report has_unread_letters().
  std::int64_t search_us = 0;
};

class Letters {
 public:
  static constexpr std::int64_t kStepMax = 500;
  struct Letter {
    const records::RecordView* record = nullptr;  // valid until the next step
    kafka::DeadLetter facts = {};
  };
  // A letter that cannot go. The chosen letters before it are done.
  struct Refusal {
    std::int32_t partition = 0;
    std::int64_t offset = 0;
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
    std::string why = {};
    std::string skip_command = {};  // that drops it
  };

  Letters(Client& client, std::string topic, LetterChoice choice = {});
  Letters(const Letters&) = delete;
  Letters& operator=(const Letters&) = delete;

  // open() first waits for the letters that are on their way, unless every range of the choice has an end.
  Task<> open();  // comes first; fails for a queue that takes no letters
  bool is_over() const { return open_.empty(); }
  // Some of those letters had not arrived by the end of that wait.
  bool has_late_letters() const { return has_late_letters_; }
  std::int64_t offsets_left() const;  // the letters that no step has passed yet, chosen or not
  // With these ranges, another Letters takes none of the letters that have arrived since open().
  const OffsetRanges& ranges() const { return choice_.ranges; }
  // The ranges with which another Letters goes on from here. Empty if it is over, and no letter is late.
  std::vector<OffsetRange> rest() const;

  // The next chosen letters, at most `count_max`. There may be none, although it is not over.
  Task<std::vector<Letter>> read(std::int64_t count_max = kStepMax);
  // Sends the same letters back, each exactly once, or drops them. It also fails if a letter is refused.
  Task<> move(const LetterMove& how, std::int64_t count_max = kStepMax);
  // Call it after the last move(), also after a failed one. It sends the later steps of the moved members back too, and
  // adds the on_failure jobs of their flows again.
  Task<> continue_flows(const LetterMove& how);
  // It has run out of time, so later steps whose letters lie far from the chosen ones may have stayed.
  bool has_unread_letters() const { return has_unread_letters_; }
  Task<> prepare(
      const LetterMove& how);  // fails if no letter can be moved; the first move() does it otherwise
  std::int64_t moved() const { return moved_; }      // by all steps, also by one that failed
  std::int64_t expired() const { return expired_; }  // chosen letters that stay, because their ttl is over
  const std::optional<Refusal>& refusal() const { return refusal_; }
  const LostOffsets& lost() const { return lost_; }  // that reads have passed
  // The letters that a filter by name or batch has left out, because they have no copy of their job.
  std::int64_t without_value() const { return without_value_; }
  const BrokenFlows& flows() const { return flows_; }

 private:
  Task<> add_open(const TopicPartition& partition, const std::vector<OffsetRange>& wanted);
  Task<> await_arrivals();
  Task<> check_queue();
  bool chooses(const records::RecordView& record, const kafka::DeadLetter& facts);
  Task<> skip_done_by_coordinator();
  Task<> ask_to_move(const LetterMove& how, const std::vector<std::int64_t>& offsets);
  void note_flow(const LetterMove& how, const records::RecordView& record, const kafka::DeadLetter& facts);
  Task<> note_flows_at(const LetterMove& how, const std::vector<std::int64_t>& offsets);
  bool has_many_flows() const;
  Task<> move_followers(LetterMove how, const LaterSteps::Plan& plan);
  Outcome<> refuse_letter(const kafka::RedriveDeadLettersResponse& response);
  std::vector<std::int64_t> next_offsets(std::int64_t count_max);
  void pass(std::int64_t end);  // the offsets before it, in the partition `in_`

  Client& client_;
  LetterChoice choice_;              // after open(), its ranges rise, and lie within the partitions
  TopicPartition in_;                // of the current step
  std::deque<OffsetRange> open_;     // rising; bounded by the ranges of a share group in each partition
  LogEnds ends_;                     // at open()
  records::FetchedRecords fetched_;  // of `in_`
  std::size_t place_ = 0;            // in it
  bool skips_jobs_ = false;          // the topic is a queue, and may have jobs between the letters
  bool is_prepared_ = false;
  bool has_late_letters_ = false;
  bool has_unread_letters_ = false;
  // The late letters will lie in these ranges.
  std::vector<OffsetRange> late_;
  std::int64_t moved_ = 0;
  std::int64_t expired_ = 0;
  std::int64_t without_value_ = 0;
  std::optional<Refusal> refusal_;
  LostOffsets lost_;
  BrokenFlows flows_;
  std::map<std::string, LaterSteps> later_steps_;  // by queue; continue_flows() empties it
};

// A sentence about so many letters that a redrive has left, without a full stop.
std::string expired_letters_text(std::int64_t count);

// How many letters of the partition are not done. `start` and `end` are those of its log. It asks once.
Task<std::int64_t> count_letters(Client& client, const TopicPartition& partition, std::int64_t start,
                                 std::int64_t end);

}  // namespace kontiki::kafka_client
