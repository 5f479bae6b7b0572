// RecordLoader: writes saved records to their partitions of one topic, compressed and in order. After a failure each
// partition has a first part of its records, so a later run can go on. Owned by one command, whose thread it blocks.
#pragma once

#include "commands/backup/backup_folder.h"
#include "commands/connection/session.h"
#include "commands/records/record_format.h"
#include "commands/terminal/progress.h"
#include "kafka_client/produce/producer.h"

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>
#include <utility>

namespace kontiki::commands {

class RecordLoader {
 public:
  // `err` shows the progress.
  RecordLoader(Session& session, std::string topic, std::FILE* err)
      : session_(session), topic_(std::move(topic)), progress_(err, "restored") {}

  // Copies the record, and flushes when some megabytes wait. A record without a timestamp gets the current time.
  Outcome<void> add(const RecordView& record);
  // kNotDelivered if a record was not acknowledged. The loader must not be used after a failure.
  Outcome<void> flush();

 private:
  Outcome<void> open_outbox();
  unexpected<Failure> not_loaded(const coro::Problem& problem);

  Session& session_;
  const std::string topic_;
  Progress progress_;
  std::optional<kafka_client::Producer> outbox_;
  std::size_t outbox_bytes_ = 0;
  std::uint64_t loaded_ = 0;
  std::int32_t throttle_ms_ = 0;
};

// A broker ignores the times that a letter has from its job, but only in a letter that a broker has written.
void drop_times_of_letter(RecordView& record, const SavedTopic& topic);

}  // namespace kontiki::commands
