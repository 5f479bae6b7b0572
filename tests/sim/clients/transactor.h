// Transactor: a simulated producer with a transactional id: one transaction after the other, each over a few
// partitions, which it commits or aborts. Now and then it dies in the middle, and comes back under its old
// id. One request at a time; what does not get a clear answer is sent again. Reports what it was told. Owned
// by the run; lives on a client node.
//
// Once the cluster offers it, each transaction is of version 1 or 2 (KIP-890) by chance. In version 2 a batch is
// sometimes delayed: the transaction is aborted, and the batch arrives during one of the next. A streak of transactions
// keeps its partitions and has no pause after an end, so that the coordinator reserves them.
#pragma once

#include "kafka/error.h"
#include "kafka/messages/produce.h"
#include "sim/check/watch.h"
#include "sim/clients/kafka_client.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::sim {

class Transactor {
 public:
  struct Options {
    int number = 0;
    std::vector<std::string> topics;  // that keep everything
    std::int32_t timeout_ms = 20'000;
    std::int64_t pause_us = 50'000;  // between two requests, about
  };

  Transactor(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Watch& watch,
             Options options);

  void begin() { next(); }
  void finish() { finishing_ = true; }  // ends what it has begun
  bool finished() const { return step_ == Step::kDone; }
  std::string state() const;

 private:
  enum class Step : std::uint8_t { kInit, kChoose, kAdd, kWrite, kEnd, kDone };
  using Place = std::pair<std::string, std::int32_t>;

  void next();
  void act();
  // Null if it has to be found first: that is begun.
  Wire* coordinator();
  void find();
  void init();
  void look_for_version2();
  void choose();
  void add();
  void write();
  void delay(const Place& place, kafka::ProduceRequest request);
  void give_up();  // aborts a transaction of version 2
  void end();
  void die();
  // No answer, or one that passes: the same once more.
  void again(kafka::ErrorCode error);
  void lost() { again(kafka::ErrorCode::kNetworkException); }
  // The transaction took too long.
  void fenced();
  bool passes(kafka::ErrorCode error) const;
  void refused(kafka::ErrorCode error);
  std::string who() const { return "transactor " + std::to_string(options_.number); }

  KafkaClient client_;
  Watch& watch_;
  const Options options_;
  Step step_ = Step::kInit;
  bool finishing_ = false;
  bool is_version2_offered_ = false;
  std::optional<std::int32_t> coordinator_;
  ProducerId id_ = kNoProducer;
  std::int16_t epoch_ = -1;
  std::map<Place, std::int32_t> sequences_;

  TransactionHistory::Id transaction_ = 0;
  std::uint64_t streak_left_ = 0;  // transactions
  std::vector<Place> streak_places_;
  std::vector<Place> places_;  // that it has yet to write to
  std::set<Place> added_;
  Slice batch_;  // for the last of them; empty: none was made
  bool commits_ = false;
  bool is_version2_ = false;
  std::uint64_t made_ = 0;  // records
  kafka::ErrorCode last_error_ = kafka::ErrorCode::kNone;
};

}  // namespace kontiki::sim
