// CopyRecords (API key 32034): appends a source's batches to copies. Asked of their partitions' leader.

#include "kafka/messages/copy_records.h"

#include "broker/admin/admin_timeout.h"
#include "broker/api/handlers.h"
#include "broker/api/mirrors/copy_place.h"
#include "broker/intake/copied_batches.h"
#include "metadata/levels.h"

#include <memory>
#include <optional>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using CopyAnswer = kafka::CopyRecordsResponse::Partition;

// One partition of a request, on the partition's shard. Its callbacks own it.
class CopyRun : public std::enable_shared_from_this<CopyRun> {
 public:
  using Done = std::move_only_function<void(CopyAnswer)>;  // may run while the log applies
  CopyRun(ShardContext& shard, LogId partition, kafka::CopyRecordsRequest::Partition fetched,
          std::int64_t deadline_us, Done done)
      : shard_(shard),
        partition_(partition),
        fetched_(std::move(fetched)),
        deadline_us_(deadline_us),
        done_(std::move(done)) {}

  void step() {
    PartitionHost* host = serving_host(shard_, partition_);
    if (host == nullptr || (batches_ && host->replica()->term() != term_))
      return end(ErrorCode::kNotLeaderOrFollower);
    if (!host->takes_copied()) return end(ErrorCode::kPolicyViolation, "the copy is promoted or stopped");
    const partition::Partition& state = host->partition();
    if (!batches_ && fetched_.records.empty() && Offset(fetched_.source_start) <= state.deleted_below())
      return end(ErrorCode::kNone);
    if (batches_ && batches_->end() != state.log_end_offset())
      return end(ErrorCode::kRequestTimedOut, "another request appends to the copy");
    if (!host->is_ready_for_copied(!batches_)) return wait();
    if (!batches_) {
      if (!fetched_.records.empty() && !host->replica()->finds_room())
        return end(ErrorCode::kNotEnoughReplicas, "the disks of too many brokers are nearly full");
      term_ = host->replica()->term();
      batches_.emplace(std::move(fetched_), place_in(*host));
    }
    propose(*host);
  }

 private:
  static constexpr std::int64_t kRoomAgainUs = 2'000;

  intake::CopiedBatches::Place place_in(const PartitionHost& host) const {
    const partition::Partition& state = host.partition();
    intake::CopiedBatches::Place place{state.log_end_offset(), state.copy().announced(),
                                       leader_epoch_of(term_), shard_.dating_ms()};
    if (const auto& rules = host.queue_settings().rules) {
      place.queue = host.name().topic;
      place.has_batches = rules->has_batches || !state.batches().is_empty();
      place.takes_steps = shard_.cluster().level() >= metadata::kLevelOfSteps;
    }
    return place;
  }

  void propose(PartitionHost& host) {
    const std::vector<multiraft::Proposal> entries = batches_->next();
    if (entries.empty())
      return batches_->refusal() ? end(batches_->refusal()->error, batches_->refusal()->message)
                                 : end(ErrorCode::kNone);
    const bool is_taken =
        host.propose_copied(entries, [self = shared_from_this()](const ProduceResult& result) {
          if (result.error != ErrorCode::kNone) self->answer_.error_code = result.error;
          self->has_committed_ |= result.error == ErrorCode::kNone;
          self->part_done();
        });
    if (!is_taken) return end(ErrorCode::kNotLeaderOrFollower);
    ++open_;
    shard_.executor().post([self = shared_from_this()] { self->step(); });
  }

  void wait() {
    if (shard_.clock().monotonic_us() >= deadline_us_)
      return end(ErrorCode::kRequestTimedOut, "the partition commits slower than it is written to");
    shard_.deadlines().after(kRoomAgainUs, [self = shared_from_this()] { self->step(); });
  }

  void end(ErrorCode error, std::string message = {}) {
    if (answer_.error_code == ErrorCode::kNone) answer_ = {error, std::move(message)};
    part_done();
  }

  void part_done() {
    if (--open_ > 0) return;
    if (has_committed_) answer_.lost_offsets = batches_->lost_offsets();
    // The host may be on its way out, if it has failed an entry.
    const bool may_lead = answer_.error_code != ErrorCode::kNotLeaderOrFollower &&
                          answer_.error_code != ErrorCode::kUnknownTopicOrPartition;
    if (const PartitionHost* host = may_lead ? serving_host(shard_, partition_) : nullptr) {
      const partition::Partition& state = host->partition();
      answer_.start_offset = host->log_start().value;
      answer_.end_offset = state.high_watermark().value;
      answer_.source_epoch = state.copy().source_epoch(state.high_watermark());
      answer_.is_promoted = state.copy().is_promoted();
    } else if (may_lead) {
      answer_.error_code = ErrorCode::kNotLeaderOrFollower;
    }
    done_(std::move(answer_));
  }

  ShardContext& shard_;
  const LogId partition_;
  kafka::CopyRecordsRequest::Partition fetched_;  // until batches_ has it
  const std::int64_t deadline_us_;
  Done done_;

  std::optional<intake::CopiedBatches> batches_;
  Term term_;             // in which batches_ was made
  std::size_t open_ = 1;  // the steps, and each proposal
  bool has_committed_ = false;
  CopyAnswer answer_;
};

// Read and written on the shard of the connection only.
struct PendingCopies {
  ShardContext& shard;
  Respond<kafka::CopyRecordsResponse> respond;
  kafka::CopyRecordsResponse response = {};
  std::size_t open = 1;

  void part_done() {
    if (--open > 0) return;
    // A puller meets each promotion and each stop in this way. That turns no client away.
    for (const CopyAnswer& answer : response.partitions)
      if (answer.error_code != ErrorCode::kPolicyViolation) shard.count_error(answer.error_code);
    respond(response);
  }
};

}  // namespace

void handle(const RequestContext& context, kafka::CopyRecordsRequest request,
            Respond<kafka::CopyRecordsResponse> respond) {
  ShardContext& shard = context.shard;
  const std::int64_t deadline_us = shard.clock().monotonic_us() + admin_timeout_us(request.timeout_ms);
  const auto all = std::make_shared<PendingCopies>(PendingCopies{shard, std::move(respond)});
  all->response.partitions.resize(request.partitions.size());
  for (std::size_t place = 0; place < request.partitions.size(); ++place) {
    kafka::CopyRecordsRequest::Partition& part = request.partitions[place];
    const auto log_id = copy_partition(shard.cluster(), part.topic_id, part.partition);
    if (!log_id) {
      all->response.partitions[place].error_code = log_id.error();
      continue;
    }
    ++all->open;
    shard.post_to_shard(
        shard.shard_of(*log_id), [owner = all, place, id = *log_id, deadline_us, home = shard.number(),
                                  fetched = std::move(part)](ShardContext& at) mutable {
          auto done = [&at, home, place, pending = std::move(owner)](CopyAnswer answer) mutable {
            at.post_to_shard(
                home, [place, back = std::move(pending), found = std::move(answer)](ShardContext&) mutable {
                  back->response.partitions[place] = std::move(found);
                  back->part_done();
                });
          };
          std::make_shared<CopyRun>(at, id, std::move(fetched), deadline_us, std::move(done))->step();
        });
  }
  all->part_done();
}

}  // namespace kontiki::broker
