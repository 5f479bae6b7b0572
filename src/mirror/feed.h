// Feed: the one fetch from one broker of the source, for all lanes that it leads. While the copies commit an answer, the next
// one is fetched. So a feed holds two answers at most. Owned by the Copier.
#pragma once

#include "kafka/messages/copy_records.h"
#include "mirror/fetch_session.h"
#include "mirror/fetch_size.h"
#include "mirror/lane_check.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

namespace kontiki::mirror {

// The bytes that the feeds of one mirror fetch.
struct Flow {
  std::int64_t bytes_per_second = 0;  // 0: unlimited
  std::int64_t free_us = 0;           // the next fetch waits until then
  std::int64_t copied_bytes = 0;
};

// Sends the parts to this broker. The answers are in their order.
Task<std::vector<kafka::CopyRecordsResponse::Partition>> copy_records(Home& home,
                                                                      kafka::CopyRecordsRequest request);
// Stores the copy's position in the lane, or loosens the lane and returns false.
bool take_position(Lanes& lanes, const LaneTurn& held, const kafka::CopyRecordsResponse::Partition& answer);

class Feed {
 public:
  Feed(Work& work, Lanes& lanes, Flow& flow, std::int32_t node);

  // Requires: the lane has its position and its leader's epoch.
  void add(LaneTurn held);

 private:
  struct Piece {
    LaneTurn held;
    kafka::CopyRecordsRequest::Partition part;
  };

  Task<> run();
  Task<> step();
  Task<> admit();
  Task<> drop_other_histories(const std::vector<LaneVerdict>& verdicts);
  Task<> stop_cut_lane(LaneTurn held, LaneVerdict verdict);
  Task<> stop_copy(LaneRef lane, Trouble trouble);
  Task<> fetch();
  std::int32_t fetch_bytes_max() const;
  void take(FetchSession::Member& member, const kafka::FetchResponse::Partition& answer,
            std::vector<Piece>& into);
  void begin_writing(std::vector<Piece> pieces);
  Task<> write(std::vector<Piece> pieces);
  Task<> finish_writing();

  Work& work_;
  Lanes& lanes_;
  Flow& flow_;
  const std::int32_t node_;

  std::vector<LaneTurn> arrivals_;  // they join between two fetches
  std::vector<LaneTurn> admitted_;  // while they are checked
  Signal arrived_;
  FetchSession session_;
  FetchSize size_;
  std::unique_ptr<kafka_client::Link> link_;
  std::vector<Task<>> writing_;  // none of them fails
  Task<> running_;
};

}  // namespace kontiki::mirror
