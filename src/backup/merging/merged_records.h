// MergedRecords: changes the saved jobs or letters of one topic, so that the topic in the cluster drops none of them for its
// unique id or its age. Pure; owned by one `kontiki restore --merge`. It takes about 40 bytes for each saved unique id.
#pragma once

#include "backup/files/backup_folder.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_map>

namespace kontiki::backup {

class MergedRecords {
 public:
  // `target` has all settings of the topic in the cluster.
  MergedRecords(const SavedTopic& target, std::int64_t now_ms);

  // It takes each saved record, also a finished one, before fit() takes any.
  void note(std::int64_t line, const RecordView& record);
  // Requires that the job has a due time, and no relative delay. Its `ttl` has run out.
  bool has_expired(const RecordView& job) const;
  // Likewise. The record then points into `text`.
  void fit(std::int64_t line, RecordView& record, std::string& text) const;

 private:
  bool would_hold_id(std::int64_t line, const RecordView& job, std::string_view id) const;
  void renew(RecordView& record, std::string& text) const;

  const std::int64_t now_ms_;
  bool is_queue_ = false;
  bool has_append_times_ = false;
  bool drops_repeats_ = false;
  // It is 0 unless the ids end by time.
  std::int64_t unique_ms_ = 0;
  // It is -1 unless retention takes unfinished records.
  std::int64_t retention_ms_ = -1;
  // This has the last line of each unique id, by its hash. Invariant: it is empty unless drops_repeats_.
  std::unordered_map<std::size_t, std::int64_t> last_lines_;
};

}  // namespace kontiki::backup
