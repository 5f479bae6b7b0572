// produce: writes records with acks=all, as an idempotent producer. A change of leaders repeats no record.
#pragma once

#include "kafka/messages/produce.h"
#include "model/record_batch_builder.h"
#include "remote/client.h"
#include "remote/outgoing_batch.h"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace kontiki::remote {

// Records for one topic, in order.
class Outbox {
 public:
  struct Written {
    std::int32_t partition = 0;
    std::int64_t offset = -1;
    std::int64_t timestamp_ms = -1;
    bool is_repeat = false;  // a queue has not stored it, because of its id. `offset` is the original's
  };

  struct Options {
    Codec codec = Codec::kNone;
    std::optional<std::int64_t> patience_us = {};  // for each batch; none: the client's
    bool leaves_no_gap = false;                    // a refused record fails the later ones of its partition
    // If set, it keeps the longest throttle time of the answers. A broker holds a command's batches back for its quota
    // instead of denying them, so later batches wait that much longer for their answers.
    std::int32_t* throttle_ms = nullptr;
  };

  // Records without a key and a partition all go to one partition; `turn` chooses it.
  Outbox(const Client& client, TopicRef topic, std::size_t turn);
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
  Task<kafka::ProduceResponse::Partition> send_batch(Client& client, std::int32_t partition,
                                                     OutgoingBatch& batch, bool& may_be_written);
  Task<kafka::ProduceResponse::Partition> call_within_quota(Client& client, std::int32_t leader,
                                                            std::int32_t partition, OutgoingBatch& batch);

  const TopicRef topic_;
  Options options_ = {};
  std::int32_t unkeyed_partition_ = 0;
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
};

}  // namespace kontiki::remote
