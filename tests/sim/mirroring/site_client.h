// SiteClient: a Kafka client of one site for coroutines. It shares no code with the puller. One task uses it at a time, and
// a request without an answer fails that task.
#pragma once

#include "coro/loop.h"
#include "kafka/messages/fetch.h"
#include "model/record_batch.h"
#include "sim/clients/kafka_client.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::sim::mirroring {

using coro::Task;

struct Place {
  std::string topic;
  std::int32_t partition = 0;
  friend auto operator<=>(const Place&, const Place&) = default;
};

struct SeenRecord {
  std::int64_t offset = 0;
  std::string value;
  std::string rest;  // key, timestamp, and the checksums of the headers
  friend bool operator==(const SeenRecord&, const SeenRecord&) = default;
};
// Of whole batches, without markers.
std::vector<SeenRecord> records_in(const Slice& batches);

// A consumer with read_committed gets these records.
struct Reading {
  std::int64_t start = 0;
  std::int64_t end = 0;  // its position afterwards
  std::vector<SeenRecord> records = {};
};

class SiteClient {
 public:
  template <class Request>
  using Answer = Task<typename kafka::MessageOf<Request>::Response>;
  static constexpr std::int32_t kAnyNode = -1;
  static constexpr std::int32_t kTimeoutMs = 1'000;  // for the requests that name one

  SiteClient(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Wire::Garbled garbled)
      : client_(node, std::move(bootstrap), seed, std::move(garbled)),
        loop_{node.executor(0), node.clock()} {}

  Prng& prng() { return client_.prng(); }
  std::int64_t wall_ms() { return client_.wall_ms(); }
  Task<bool> pause(std::int64_t duration_us) { return loop_.pause(duration_us); }
  // After a failure: waits a moment, and asks for the leaders again.
  Task<> recover();

  template <class Request>
  Answer<Request> ask(std::int32_t node, const Request& request, std::int16_t version) {
    using Response = typename kafka::MessageOf<Request>::Response;
    Wire* wire = node == kAnyNode ? &client_.any_wire() : client_.wire_to(node);
    if (wire == nullptr) co_await failure();
    coro::Future<std::optional<Response>> future(loop_.executor);
    wire->call<Request>(request, version, kAnswerUs, future.setter());
    const auto waiting = coro::wait_for(std::move(future));
    std::optional<Response> response = co_await waiting;
    if (!response) co_await failure();
    co_return std::move(*response);
  }
  template <class Request>
  Answer<Request> ask_leader(const Place& place, const Request& request, std::int16_t version) {
    const std::int32_t node = co_await leader(place);
    co_return co_await ask(node, request, version);
  }
  // Calls `step`, which returns a Task, until it succeeds.
  template <class Step>
  auto insist(Step step) -> decltype(step()) {
    while (true) {
      const auto task = step();
      auto outcome = co_await attempt(task);
      if (outcome) co_return co_await std::move(outcome);
      co_await recover();
    }
  }

  Task<std::int32_t> leader(const Place& place);
  Uuid topic_id(const std::string& topic) const;  // requires that leader() has succeeded
  Task<std::int32_t> coordinator(std::string key, std::int8_t type);
  // Up to the last stable offset. It begins at the log's start if that is higher.
  Task<Reading> read(Place place, std::int64_t from);

  static unexpected<coro::Problem> failure() { return coro::refuse(coro::Code::kUnavailable, "no answer"); }
  static coro::Outcome<> expect_none(kafka::ErrorCode error) { return coro::check(error, "go on"); }

 private:
  static constexpr std::int64_t kAnswerUs = 1'500'000;
  Task<bool> refresh();

  KafkaClient client_;
  coro::Loop loop_;
};

}  // namespace kontiki::sim::mirroring
