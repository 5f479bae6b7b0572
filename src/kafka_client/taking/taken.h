// Taken: the jobs that one take has locked. They stay packed, and are unpacked one batch at a time. So a take hands out
// all that it has locked, however large that is unpacked. Owned by the caller of the take.
#pragma once

#include "kafka_client/taking/job_protocol.h"

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

class Taken {
 public:
  explicit Taken(std::int32_t lock_ms) : lock_ms_(lock_ms) {}  // nothing
  // `queue`: the place of `name` in Wanted::queues. `protocol` has given the answer, and outlives this object.
  Taken(std::size_t queue, QueueName name, JobProtocol& protocol, const JobProtocol::Answer& answer);

  std::size_t queue() const { return queue_; }
  std::int32_t lock_ms() const { return lock_ms_; }
  bool keeps_results() const { return keeps_results_; }
  bool allows_prefetch() const { return allows_prefetch_; }
  bool needs_slot() const { return needs_slot_; }  // as in a TakeJobsResponse
  bool keeps_steps() const { return keeps_steps_; }
  bool has_more() const { return !parts_.empty(); }
  bool is_compressed() const { return is_compressed_; }  // some of it
  // The jobs of the next batch, or some of them, or none. See Selection::memory_bytes.
  std::vector<Job> unpack_next(std::size_t memory_bytes);

  // The jobs that are not unpacked yet. It has none if their protocol cannot give jobs back.
  struct Locked {
    struct One {
      std::int64_t offset = 0;
      std::int32_t partition = 0;
      std::int16_t deliveries = 0;
    };
    std::shared_ptr<const QueueName> queue = {};
    Receipt take = {};
    std::vector<One> jobs = {};
  };
  Locked locked() const;

  // Returns a take with the next job, or with none. The last one gives back the jobs that are left, as leftovers.
  Taken split_off(bool is_last);

  // Whether locked offsets have turned out to be no jobs: compaction has removed their records, or they cannot be read.
  bool has_leftovers() const { return !leftovers_.empty(); }
  bool is_empty() const { return !has_more() && !has_leftovers(); }
  // Finishes the first kind, and releases the second. Fails only if nothing but unreadable jobs was taken.
  Task<> settle_leftovers(Client& client);

 private:
  struct Part {
    std::int32_t partition = 0;
    Slice batches = {};                              // that are not finished
    std::map<std::int64_t, std::int16_t> open = {};  // locked offsets, with their delivery counts
    // Null if the leader does not tell them.
    std::shared_ptr<const std::set<std::int64_t>> suspects = {};
    // The steps of a job are empty unless the take has brought them. It is null if no job has steps.
    std::shared_ptr<const std::map<std::int64_t, Slice>> with_steps = {};
  };
  Receipt receipt_of(const Part& part, std::int64_t offset, std::int16_t deliveries) const;
  void find_gaps(Part& part);
  void close_through(Part& part, std::int64_t last, Verdict::Kind kind);

  std::size_t queue_ = 0;
  std::shared_ptr<const QueueName> name_;
  JobProtocol* protocol_ = nullptr;
  Receipt take_;
  std::int32_t lock_ms_ = 0;
  bool is_compressed_ = false;
  std::int32_t tries_ = 0;  // as in a TakeJobsResponse
  bool has_priorities_ = false;
  bool keeps_results_ = false;
  bool keeps_steps_ = false;
  bool grants_own_tries_ = false;
  bool allows_prefetch_ = false;
  bool needs_slot_ = false;
  std::list<Part> parts_;  // Invariant: each has an open offset
  bool has_given_jobs_ = false;
  std::vector<Verdict> leftovers_;
  std::optional<Problem> problem_;  // of the first unreadable one
};

}  // namespace kontiki::kafka_client
