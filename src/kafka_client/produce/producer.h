// produce: writes records with acks=all, as an idempotent producer. A change of leaders repeats no record.
#pragma once

#include "base/limits.h"
#include "kafka/messages/produce.h"
#include "kafka_client/client.h"
#include "kafka_client/produce/batch_window.h"
#include "model/record_batch_builder.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

namespace kontiki::kafka_client {

// One request for a new idempotent producer, which will write to `topic`.
Task<ProducerStamp> ask_for_producer(Client& client, const std::string& topic);
// The partition for records without a key. The turns go evenly to the partitions that have a leader, if any has one.
std::int32_t partition_in_turn(const kafka::MetadataResponse::Topic& topic, std::size_t turn);

// Records for one topic, in order.
class Producer {
 public:
  struct Written {
    std::int32_t partition = 0;
    std::int64_t offset = -1;
    std::int64_t timestamp_ms = -1;
    bool is_repeat = false;  // a queue has not stored it, because of its id. `offset` is the original's
  };

  // The failures that pass, such as those of partitions without a leader. All batches share one patience with them.
  struct Trouble {
    std::optional<std::int64_t> since_us = {};
    std::int64_t latest_us = 0;
    std::set<std::int32_t> slow_leaders =
        {};  // their failures took long. They get no batch after the patience
  };

  struct Options {
    Codec codec = Codec::kNone;
    std::optional<std::int64_t> patience_us = {};  // for a Trouble; none: the client's
    bool leaves_no_gap = false;                    // a refused record fails the later ones of its partition
    // If set, it keeps the longest throttle time of the answers, and the Producer pauses as they say. A broker holds a
    // command's batches back for its quota instead of denying them, so later batches wait longer for their answers.
    std::int32_t* throttle_ms = nullptr;
    bool waits_for_quota = false;  // also while nothing is written
    Trouble* trouble = nullptr;    // of all Producers of one request; null: it has only this one
    // It counts the bytes without compression. A larger record gets a batch of its own.
    std::size_t batch_bytes_max = limits::kMessageBytesMax;
    // Each batch then has one timestamp, and a request has many batches of a partition. Only Kontiki takes such a request.
    // The outcomes have no offsets.
    bool splits_by_time = false;
    // The header that names a record's subscription counts in these batches. See model/marked_batch.h.
    bool restores_redrives = false;
  };

  // Records without a key and a partition all go to one partition; `turn` chooses it.
  Producer(const Client& client, TopicRef topic, std::size_t turn);
  void set_options(const Options& options) { options_ = options; }
  // The records will have at most about so many bytes. Their batches then need not be copied as they grow.
  void expect(std::size_t bytes) { bytes_expected_ = bytes; }

  // A key chooses the partition by the topic's key.partitioner. The record stays valid until the next call.
  Outcome<NewRecord*> add(std::optional<std::int64_t> partition, std::int64_t timestamp_ms,
                          std::optional<std::string_view> key, std::optional<std::string_view> value);
  // The same without a copy of the value. It returns false, and adds nothing, if the record cannot write its value, or if
  // its partition is not known. The other add() takes such a record, or says what is wrong.
  bool add(std::optional<std::int64_t> partition, const DirectRecord& record);
  // One outcome for each record. A record with the Problem kUnavailable may have been written.
  Task<std::vector<Outcome<Written>>> send(Client& client);

 private:
  struct Packed {
    std::size_t place = 0;  // among all records
    std::int64_t timestamp_ms = 0;
  };
  struct Part {
    std::vector<RecordBatchBuilder> batches;
    std::vector<Packed> records;
  };
  struct Added {
    NewRecord record;
    std::int32_t partition = 0;
    std::optional<std::string> key;  // if it chooses the partition
  };
  void pack(const Added& added);
  // Its last batch has room for the record. `key` chooses the partition if there is one.
  Part& part_for(std::int32_t partition, const Bytes* key, std::int64_t timestamp_ms, std::size_t bytes);
  void note_packed(Part& part, std::int64_t timestamp_ms, std::size_t bytes);
  Task<bool> send_part(Client& client, ProducerState& producer, std::int32_t partition, Part& part);
  struct Delivery {
    std::int32_t partition = 0;
    std::int32_t leader = -1;                       // of the latest try
    std::int64_t tried_us = 0;                      // when that began, without its waits for a quota
    kafka::ProduceResponse::Partition answer = {};  // the latest
    std::optional<SettledBatch> settled = {};
  };
  Task<> deliver(Client& client, Delivery& delivery, BatchWindow& window);
  Task<> send_batch(Client& client, Delivery& delivery, BatchWindow& window);
  Task<kafka::ProduceResponse::Partition> call_within_quota(Client& client, Delivery& delivery,
                                                            OutgoingBatch& batch);
  Trouble& trouble() { return options_.trouble != nullptr ? *options_.trouble : own_trouble_; }
  std::int64_t patience_us(const Client& client) const {
    return options_.patience_us.value_or(client.patience_us());
  }
  bool is_in_trouble(const Client& client, std::int64_t at_us);

  const TopicRef topic_;
  Options options_ = {};
  const std::int32_t unkeyed_partition_;
  std::optional<kafka::Partitioner> partitioner_;  // none: send() asks for it if a key needs it
  bool lacks_partitioner_ = false;
  // The newest record, whose headers may follow. Without the partitioner, all records from the first key on.
  std::vector<Added> added_;
  std::size_t bytes_expected_ = 0;  // of the records that no batch has yet
  std::map<std::int32_t, Part> parts_;
  std::size_t count_ = 0;  // of the records in all parts
  std::vector<Outcome<Written>> outcomes_;
  std::size_t batches_not_denied_ = 0;  // under way, or answered otherwise
  bool is_over_quota_ = false;          // no batch is written, and none will be
  std::int32_t denied_ms_ = 0;          // the throttle time of the latest denial
  std::int64_t paused_until_us_ = 0;
  Trouble own_trouble_;
};

// A broker refuses a whole batch because of one record. This is the place of the first failed record that is such a cause,
// or else of the first failed one. None if all are written.
std::optional<std::size_t> cause_of_failure(const std::vector<Outcome<Producer::Written>>& outcomes);
// The refusal of a Producer that has written nothing because of a quota. Null for other outcomes.
const Problem* quota_refusal_in(const std::vector<Outcome<Producer::Written>>& outcomes);

}  // namespace kontiki::kafka_client
