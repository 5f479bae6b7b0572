// RecordLoader: writes saved records to their partitions of one topic, in order. After a failure each
// partition has a first part of its records, so a later run can go on. Owned by one command, whose thread it blocks.
#pragma once

#include "backup/files/backup_folder.h"
#include "backup/files/shared.h"
#include "base/limits.h"
#include "kafka_client/produce/producer.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace kontiki::backup {

// The fields are those of kafka_client::Producer::Options.
struct BatchForm {
  Codec codec = Codec::kNone;
  std::size_t bytes_max = limits::kMessageBytesMax;
  bool has_one_time = false;
  // This one is the loader's own. The records are those of a saved topic with steps.
  bool has_steps = false;
};
// Batches with the codec of the saved topic, unless `topic` stores none, and within its max.message.bytes.
BatchForm batch_form_of(const SavedTopic& topic, const SavedTopic& saved);

class RecordLoader {
 public:
  // As the partition of a record, it lets the key choose.
  static constexpr std::int32_t kByKey = -1;

  // `saved_topic` is the topic's name in the backup, if that differs.
  RecordLoader(Session& session, std::string topic, BatchForm form, const std::string& saved_topic = "")
      : session_(session),
        topic_(std::move(topic)),
        saved_topic_(saved_topic.empty() ? topic_ : saved_topic),
        form_(form) {}

  // Copies the record, and flushes when some megabytes wait. With `has_one_time`, a missing timestamp becomes the current time.
  Outcome<void> add(const RecordView& record);
  // kNotDelivered if a record was not acknowledged. The loader must not be used after a failure.
  Outcome<void> flush();
  // A queue has left out so many records because of their unique ids.
  std::size_t repeats() const { return repeats_; }

 private:
  Outcome<void> open_producer();
  unexpected<Failure> not_loaded(const coro::Problem& problem);

  Session& session_;
  const std::string topic_;
  const std::string saved_topic_;
  const BatchForm form_;
  std::optional<kafka_client::Producer> producer_;
  std::size_t producer_bytes_ = 0;
  std::size_t repeats_ = 0;
  std::int32_t throttle_ms_ = 0;
  // It has the same value as in the options of the producer.
  bool restores_redrives_ = false;
};

// A broker ignores the times that a letter has from its job, but only in a letter that a broker has written.
void drop_times_of_letter(RecordView& record, const SavedTopic& topic);

}  // namespace kontiki::backup
