// Producer: a simulated Kafka producer of one topic. Batches of a partition queue up in a lane, several are
// on their way at once, and whatever does not get a clear answer is sent again, the very same bytes, to
// whoever leads then. Reports what it sends and what is acknowledged. Owned by the run; lives on a client
// node.
#pragma once

#include "kafka/messages/produce.h"
#include "model/record_headers.h"
#include "sim/check/watch.h"
#include "sim/clients/kafka_client.h"

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

namespace kontiki::sim {

class Producer {
 public:
  struct Options {
    int number = 0;
    std::string topic;
    std::int32_t partitions = 1;
    std::int16_t acks = -1;
    bool idempotent = false;
    std::size_t in_flight_max = 1;   // per partition; up to 5 if idempotent
    std::int64_t pause_us = 50'000;  // between batches, on average
    std::size_t records_max = 5;
    std::size_t value_bytes_max = 100;
    bool topic_may_go = false;     // it may be deleted: then there is nothing more to do
    bool compacted = false;        // the topic is: all records have keys, and some delete one
    bool delays = false;           // the topic has a delivery.topic: most records have a due time
    bool delays_relative = false;  // and some have a delay instead
    bool has_ttl = false;          // some records have one
    bool is_queue = false;         // some jobs have a delay, and some of those are set aside
    bool has_hot_key = false;      // half of the jobs have one key, and most others one of twelve
    bool has_priorities = false;   // most jobs have a level
    // Some batches have timestamps that are so much older.
    std::int64_t backdates_ms = 0;
  };
  static constexpr std::size_t kQueueMax = 20;  // batches per lane; more are not made meanwhile

  Producer(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Watch& watch,
           Options options);

  void begin();
  void finish() { finishing_ = true; }  // no new batches
  bool finished() const;
  std::string state() const;  // for people, when it does not finish

 private:
  struct Batch {
    Slice bytes;
    std::uint64_t records = 0;  // digest
    std::int32_t count = 0;
    std::int32_t sequence = -1;
    std::uint64_t number = 0;  // of its lane
    bool on_its_way = false;
    std::uint32_t attempts = 0;
  };
  struct RequestQueue {
    std::int32_t partition = 0;
    std::deque<Batch> batches;  // oldest first; those on their way stand in front
    std::size_t on_their_way = 0;
    bool again = false;  // something failed: wait for the rest, then send all anew
    bool backing_off = false;
    std::int32_t next_sequence = 0;
    std::uint64_t made = 0;  // records
    std::uint64_t batches_made = 0;
    // So many records were made for keys that get one value and one deletion.
    std::uint64_t made_for_mortal_keys = 0;
    std::int32_t leader = -1;  // to whom they are
    std::string last_error;    // of the first batch
  };
  using Answer = kafka::ProduceResponse;

  void ask_for_id();
  void arm();
  void make_batch(RequestQueue& request_queue);
  Slice build(RequestQueue& request_queue, std::int32_t count);
  std::vector<NewRecord> with_delays(const RequestQueue& request_queue,
                                     const std::vector<RecordToBuild>& records);
  std::vector<NewRecord> as_jobs(const std::vector<RecordToBuild>& records);
  std::vector<NewRecord> with_ttl(const std::vector<RecordToBuild>& records);
  void pump(RequestQueue& request_queue);
  void send(RequestQueue& request_queue, Batch& batch, Wire& wire);
  void answered(RequestQueue& request_queue, std::uint64_t records, std::optional<Answer> answer);
  void succeeded(RequestQueue& request_queue, std::deque<Batch>::iterator batch, Offset base);
  void failed(RequestQueue& request_queue, const Batch& batch, kafka::ErrorCode error);
  void back_off(RequestQueue& request_queue);
  std::string who() const { return "producer " + std::to_string(options_.number); }

  KafkaClient client_;
  Watch& watch_;
  const Options options_;
  std::vector<RequestQueue> lanes_;
  ProducerId id_ = kNoProducer;
  std::int16_t epoch_ = -1;
  bool finishing_ = false;
  bool gave_up_ = false;  // the topic is gone
};

}  // namespace kontiki::sim
