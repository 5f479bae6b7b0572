// MissedMessages: finds the messages of one topic that a mirror's source lacks, and saves them in files. It also notices clients
// that still write. Owned by one run of `mirror create --replace`, whose thread it blocks.
#pragma once

#include "commands/cluster/resent_job_batches.h"
#include "commands/cluster/site_comparison.h"
#include "commands/terminal/shared.h"
#include "kafka_client/lost_offsets.h"
#include "records/record_view.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::commands {

class MissedMessages {
 public:
  // `topic` outlives it. The files are named after its id, so no later topic of its name replaces them.
  MissedMessages(Sites sites, const ReplacedTopic& topic, const std::string& folder);

  // Notes the ends of the partitions. Call it once, before save().
  Outcome<void> begin();
  // Goes on to the present ends, and makes the files durable. It fails if a client has written since begin(), if a transaction
  // is open, or if either site has another topic of this name by now. Do not call it again after a failure.
  Outcome<void> save();

  const ReplacedTopic& topic() const { return topic_; }
  std::int64_t of_clients() const { return of_clients_.count + held_.count; }
  // So many of those are not safe to send again. The sentence says why, and names their file.
  std::int64_t held() const { return held_.count; }
  std::string held_warning() const;
  // So many of the held ones would lose their place in the order of their keys.
  std::int64_t out_of_order() const { return out_of_order_; }
  // These are the jobs of schedules and redrives, dead letters, results and due messages.
  std::int64_t of_brokers() const { return of_brokers_.count; }
  // Of the clients' messages; -1 without one.
  std::int64_t newest_ms() const { return newest_ms_; }
  const kafka_client::LostOffsets& lost() const { return lost_; }

 private:
  struct Lines {
    std::string path;
    std::int64_t count = 0;
    // Invariant: it is open only during save(), so many topics need few descriptors.
    std::optional<NewFile> file = {};

    Outcome<void> add(const records::RecordView& record);
    Outcome<void> finish();
  };
  struct Partition {
    // Invariant: each message below it is saved, or the source has got it.
    std::int64_t next = 0;
    std::int64_t first_end = 0;
    // No cut says which messages the source has, so each one is looked up there.
    bool is_compared = false;
    // The source has skipped the offsets from the cut up to this one, so they name none of its jobs.
    std::int64_t skipped_end = 0;
  };

  std::string path_of(std::string_view kind, std::string_view ending) const;
  Outcome<void> note_skipped_offsets();
  Outcome<void> save_for_resending(records::RecordView record);
  Outcome<void> save_up_to(const TopicPartition& at, std::int64_t end);

  const Sites sites_;
  const ReplacedTopic& topic_;
  const std::string folder_;
  const bool is_queue_;
  const bool obeys_delays_;

  std::map<std::int32_t, Partition> partitions_;
  ResentJobBatches batches_;
  Lines of_clients_, held_, of_brokers_;
  std::int64_t out_of_order_ = 0;
  std::int64_t newest_ms_ = -1;
  kafka_client::LostOffsets lost_;
};

}  // namespace kontiki::commands
