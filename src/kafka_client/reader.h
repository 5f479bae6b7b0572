// Reader: reads the records of some partitions, from all their leaders at once. Owned by a stream or a consumer.
//
// Bounded: one fetch for each leader, whose answer has `fetch_bytes` or one batch. A read unpacks 4 MiB of that, or one
// batch, and only while the budget of answers is not overdrawn. The caller counts the result before it waits again.
#pragma once

#include "kafka/messages/fetch.h"
#include "kafka_client/client.h"
#include "kafka_client/lost_offsets.h"
#include "kafka_client/offsets.h"
#include "records/fetched_records.h"

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

namespace kontiki::kafka_client {

// The records of one partition from `offset` on, without waiting. They point to `from`. An offset that retention has
// removed gives no records, and the start of the partition as next_offset. With `lost`, so do lost offsets and their end.
Task<records::FetchedRecords> fetch_once(Client& client, const TopicPartition& from, std::int64_t offset,
                                         LostOffsets* lost = nullptr);

Problem problem_of(const records::Unreadable& unreadable, const TopicPartition& in);

inline constexpr std::int32_t kFetchBytes = 256 << 10;

class Reader {
 public:
  // `reset`: kBeginning or kEnd, for a position outside its partition.
  Reader(ClientRef client, std::int64_t reset, Isolation isolation = Isolation::kCommitted,
         std::int32_t fetch_bytes = kFetchBytes);

  // The next offset of each partition. The owner may change it at any time, also during a read.
  Offsets& positions() { return positions_; }
  // Erases the positions in topics that were deleted and created again, and returns whether there were any. A read does
  // that by itself. `asks_again`: it does not trust the client's topics, which may be a second old.
  Task<bool> leave_replaced_topics(bool asks_again);
  const std::map<std::string, Uuid>& topic_ids() const { return topic_ids_; }  // as that call found them
  // Waits until records come or a position moves, and advances the positions. One read at a time.
  Task<records::FetchedRecords> read(std::int64_t wait_us);
  // The partitions whose position the last read found outside the log, and therefore reset.
  const std::vector<TopicPartition>& reset_partitions() const { return reset_partitions_; }
  // The reason why the last read may have missed records.
  const std::optional<Problem>& trouble() const { return trouble_; }
  // In the last read, a broker could not get records from its disk or its bucket. A later answer hides that from trouble().
  bool has_met_storage_error() const { return has_met_storage_error_; }
  // Every read has had trouble for as long as the client's patience.
  bool has_lasting_trouble() const;
  // From now on, reads go on behind offsets of which no broker has a sound copy, and add them to `lost`.
  void pass_losses(LostOffsets& lost) { lost_ = &lost; }
  // From now on, reads show `watch` the batches that move a position from `from` to `to`. Later batches may follow those.
  using BatchWatch =
      std::function<void(const TopicPartition&, Bytes batches, std::int64_t from, std::int64_t to)>;
  void watch_batches(BatchWatch watch) { watch_ = std::move(watch); }
  bool is_throttled() const { return is_throttled_; }  // by a quota, as the latest answer said

 private:
  struct Fetch {
    Offsets asked;
    kafka::FetchRequest request;
    Task<kafka::FetchResponse> answer;
  };
  Task<> start_fetches();
  Task<bool> take(const Fetch& fetch, records::FetchedRecords& into);

  const ClientRef client_;
  const std::int64_t reset_;
  const Isolation isolation_;
  const std::int32_t fetch_bytes_;
  Offsets positions_;
  std::map<std::string, Uuid>
      topic_ids_;  // of the positions; a fetch has only names, so no broker checks them
  std::vector<TopicPartition> reset_partitions_;
  std::optional<Problem> trouble_;
  std::optional<std::int64_t> troubled_since_us_;
  Outcome<> stranded_;  // as the last start of fetches found the partitions
  LostOffsets* lost_ = nullptr;
  BatchWatch watch_;
  bool is_throttled_ = false;
  bool has_met_storage_error_ = false;
  Signal answered_;
  std::map<std::int32_t, Fetch> fetches_;  // by leader
  std::size_t turn_ = 0;
};

}  // namespace kontiki::kafka_client
