// RedriveTargets: finds the partition to which a letter goes, and checks the user's rights and the rules of its topic.
// A part of one redrive request, on its connection's shard.
#pragma once

#include "base/result.h"
#include "broker/api/permissions.h"
#include "broker/api/queues/redriven_letter.h"
#include "kafka/messages/redrive_dead_letters.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/types.h"

#include <cstddef>
#include <string>
#include <utility>

namespace kontiki::broker {

class RedriveTargets {
 public:
  struct Refusal {
    kafka::ErrorCode error;
    std::string message;
    bool has_expired = false;
    bool is_orphan = false;  // the letter's queue, topic, subscription or original is deleted
  };
  struct Target {
    LogId partition;
    std::size_t batch_bytes_max = 0;
    metadata::QueueSettings queue = {};
    std::string only_group = {};  // empty: all share groups get the job
    const metadata::Topic* topic = nullptr;
  };

  // `request` must outlive this.
  RedriveTargets(ShardContext& shard, CallerRef caller, const kafka::RedriveDeadLettersRequest& request)
      : shard_(shard), caller_(std::move(caller)), request_(request) {}

  Result<const metadata::Topic*, Refusal> topic_for(const std::string& name,
                                                    metadata::AclOperation operation) const;
  Result<Target, Refusal> target_of(const RedrivenLetter& whole,
                                    const RecordBatchView::Record& content) const;

 private:
  ShardContext& shard_;
  const CallerRef caller_;
  const kafka::RedriveDeadLettersRequest& request_;
};

}  // namespace kontiki::broker
