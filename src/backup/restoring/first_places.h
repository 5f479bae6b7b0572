// FirstPlaces: gives kafka::kFirstPlaceHeader to each job that a restore moves, and to its letter and its result. Pure; owned
// by one `kontiki restore`.
#pragma once

#include "backup/contents/restored_offsets.h"
#include "backup/files/renaming.h"

#include <cstdint>
#include <map>
#include <string>

namespace kontiki::backup {

class FirstPlaces {
 public:
  // All three outlive it.
  FirstPlaces(const Manifest& manifest, const RestoredOffsets& offsets, const Renaming& renaming);

  // The record must still name the saved offsets. It is valid until the next call.
  void mark(RecordView& record);

 private:
  void mark_as(RecordView& record, const TopicPartition& at, std::int64_t offset, std::string& text) const;

  const RestoredOffsets& offsets_;
  // These map the name of each queue to its name in the backup.
  std::map<std::string, std::string, std::less<>> queues_;
  // A letter in a queue is a job too, so a record may need both.
  std::string of_job_, of_origin_;
};

}  // namespace kontiki::backup
