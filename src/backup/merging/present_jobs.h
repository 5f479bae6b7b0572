// PresentJobs: the jobs and letters of a backup that a queue in the cluster still has. A job is known by its first place and
// its content, wherever it lies now. Pure; owned by one `kontiki restore --merge`.
//
// It takes 16 bytes for each record of the queue, each open letter and each result, 16 more for a result with
// an id, and a map entry for each redriven job.
#pragma once

#include "backup/files/shared.h"
#include "base/uuid.h"
#include "kafka/dead_letter.h"
#include "kafka/job_result.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::backup {

class PresentJobs {
 public:
  // A follower whose letter says that a member has failed.
  struct DeadFollower {
    std::int64_t job_offset = 0;
    std::int32_t letter_partition = 0;
    std::int64_t letter_offset = 0;
  };

  // A queue that was made anew uses the saved offsets for other jobs. `earlier_id` is then the id of the saved queue.
  PresentJobs(std::string queue, std::optional<Uuid> earlier_id)
      : queue_(std::move(queue)), earlier_id_(earlier_id) {}

  // These take the records of the cluster. seal() follows them.
  void add_unfinished(const RecordView& job);
  void add_accepted(const RecordView& job);
  void add_open(const RecordView& record, const kafka::DeadLetter& letter);
  void add_result(const RecordView& result, const kafka::ResultJob& job);
  void seal();

  // These take the records of the backup, after seal().
  bool has_job(const RecordView& job) const;
  bool has_letter(const RecordView& record, const kafka::DeadLetter& letter) const;
  std::string first_place_of(const RecordView& job) const;
  std::optional<DeadFollower> dead_follower(const RecordView& job) const;

  static bool has_id(const RecordView& record);
  bool is_made_anew() const { return earlier_id_.has_value(); }
  // The members and followers at these offsets of the queue have an open letter.
  const std::set<std::int64_t>& batch_jobs_with_letters() const { return batch_jobs_with_letters_; }

 private:
  using Print = std::pair<std::size_t, std::size_t>;
  static Print print_of(const RecordView& record, const std::string& place);
  static Print print_of_result(std::string_view place, std::string_view id, std::int64_t timestamp_ms);
  std::string in_its_queue(std::string place, bool is_saved) const;
  std::string place_of(const RecordView& record, std::int32_t partition, std::int64_t offset,
                       bool is_saved) const;
  Print print_of_letter(const RecordView& record, const kafka::DeadLetter& letter) const;
  void add(std::vector<Print>& into, const RecordView& record, Print print);
  bool has_result(const RecordView& job) const;
  bool has_later_result(const RecordView& letter) const;
  bool was_redriven(const RecordView& record) const;

  const std::string queue_;
  const std::optional<Uuid> earlier_id_;
  // Invariant: all four are sorted once is_sealed_.
  std::vector<Print> open_, accepted_, results_;
  // This has the hash of the id and the timestamp of each job with a result.
  std::vector<std::pair<std::size_t, std::int64_t>> result_times_;
  // A redriven job does not name its earlier place. So this has the highest count of redrives for each id and content.
  std::map<Print, std::int64_t> redrives_;
  std::map<Print, DeadFollower> dead_followers_;
  std::set<std::int64_t> batch_jobs_with_letters_;
  bool is_sealed_ = false;
};

}  // namespace kontiki::backup
