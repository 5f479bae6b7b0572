// Link: one Kafka connection to one broker, with one call at a time. After a failure, or a call that was cancelled, it
// can only be destroyed.
#pragma once

#include "env/network.h"
#include "kafka/codec.h"
#include "kafka_client/gone_watch.h"
#include "kafka_client/imports.h"
#include "kafka_client/produce/outgoing_batch.h"
#include "kafka_client/versions.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {

template <class Request>
using ResponseTo = typename kafka::MessageOf<Request>::Response;

inline constexpr std::size_t kAnswerBytesMax = 256u << 20;  // more than the largest message with its framing

// The time for which a request itself asks the broker to wait. The client waits five seconds longer, and then for as
// long as bytes keep moving.
struct Wait {
  constexpr explicit Wait(std::int32_t its_ms = 0) : ms(its_ms) {}
  std::int32_t ms;
};

// The failure of a request that has no answer. It passes.
unexpected<Problem> unanswered(std::int32_t node);
inline bool is_unanswered(const Problem& problem) {
  return problem.error == kafka::ErrorCode::kNetworkException;
}

// The entry of an answer to a request about one thing.
template <class Entry>
Outcome<const Entry*> only_entry(const std::vector<Entry>& entries) {
  if (entries.size() == 1) return &entries.front();
  return refuse(Code::kKafka, "A broker has sent an answer that does not fit its request.");
}

class Link {
 public:
  // `links` counts it while it lives.
  Link(const Loop& loop, std::int32_t node, std::unique_ptr<env::Connection> connection,
       const char* client_id, std::size_t& links);

  std::int32_t node() const { return node_; }
  bool is_closed() const { return next_size_.is_done(); }  // between two calls
  bool has_timed_out() const { return has_timed_out_; }

  // From now on a call fails as soon as the watch finds its broker gone.
  void watch_by(GoneWatch& watch, Destination to) {
    gone_watch_ = &watch;
    destination_ = std::move(to);
  }
  void end_watch() { gone_watch_ = nullptr; }

  // Asks the broker for the versions that it serves. Until then the link sends the newest of kafka_client/versions.h.
  Task<> negotiate();
  // Fails with kUnsupportedVersion if the broker serves none that this client sends.
  Outcome<std::int16_t> version_of(kafka::ApiKey key) const;

  // If `memory` holds the records of the request, its other bytes are written around them.
  // Fails with Code::kBadRequest, and sends nothing, if the protocol cannot carry a text of the request.
  template <class Request>
  Task<ResponseTo<Request>> call(const Request& request, Wait wait = Wait(), const Slice& memory = {}) {
    const auto version = version_of(kafka::MessageOf<Request>::kKey);
    // A broker drops a throttled batch once it knows that the producer has ended. A plain close would wait behind the batch.
    if constexpr (kafka::MessageOf<Request>::kKey == kafka::ApiKey::kProduce)
      if (!std::exchange(has_produced_, true)) connection_->end_with_reset();
    kafka::CheckedFrame frame;
    if (version) frame = kafka::try_encode_request(0, client_id_, request, *version);
    if (frame) *frame = joined_in(memory, std::move(*frame));
    return answer<ResponseTo<Request>>(version, std::move(frame), wait);
  }

  // For a version above those of kafka_client/versions.h. Requires: negotiate() has ended, and for call_in() serves().
  bool serves(kafka::ApiKey key, std::int16_t version) const {
    return served_->contains(key) && served_->at(key).has(version);
  }
  template <class Request>
  Task<ResponseTo<Request>> call_in(std::int16_t version, const Request& request, Wait wait) {
    return answer<ResponseTo<Request>>(version, kafka::try_encode_request(0, client_id_, request, version),
                                       wait);
  }

  // The halves of a call, for several requests in flight. One receive() runs at a time. They do not renew the login.
  template <class Request>
  void send(const Request& request, std::int16_t version) {
    connection_->send(kafka::encode_request(0, client_id_, request, version));
  }
  template <class Response>
  Task<Response> receive(std::int16_t version, Wait wait) {
    const Slice body = co_await read_answer(kafka::MessageOf<Response>::kKey, version, wait);
    co_return co_await decoded<Response>(body, version);
  }
  // For requests without an answer: waits until the system has taken all their bytes.
  Task<> drain();
  bool is_login_due() const { return renewal_ != nullptr && loop_.now_us() >= renewal_us_; }

  // The broker has said that the login ends. A call near that end, or after it, runs `log_in` first.
  void renew_login_within(std::int64_t lifetime_ms, std::function<Task<>(Link&)> log_in);

 private:
  using Read = std::optional<Slice>;  // none: closed or late

  template <class Response>
  Task<Response> answer(Outcome<std::int16_t> chosen, kafka::CheckedFrame frame, Wait wait) {
    const std::int16_t version = co_await std::move(chosen);
    if (!frame) co_await unfit_request(kafka::MessageOf<Response>::kKey, frame.error());
    if (is_login_due()) co_await renew_login();
    connection_->send(std::move(*frame));
    const Slice body = co_await read_answer(kafka::MessageOf<Response>::kKey, version, wait);
    co_return co_await decoded<Response>(body, version);
  }
  template <class Response>
  Outcome<Response> decoded(const Slice& body, std::int16_t version) const {
    auto response = kafka::decode<Response>(body, version);
    if (!response) return unanswered(node_);
    return std::move(*response);
  }
  static unexpected<Problem> unfit_request(kafka::ApiKey key, const std::string& why);
  Task<Slice> read_answer(kafka::ApiKey key, std::int16_t version, Wait wait);
  Task<> renew_login();
  Task<Read> read(std::size_t bytes);

  const Loop& loop_;
  const std::int32_t node_;
  const char* const client_id_;
  std::optional<ServedVersions> served_;
  std::function<Task<>(Link&)> renewal_;  // null: the login does not end
  std::int64_t renewal_us_ = 0;
  bool has_timed_out_ = false;
  bool has_produced_ = false;
  GoneWatch* gone_watch_ = nullptr;
  Destination destination_;
  const Counted counted_;
  const std::unique_ptr<env::Connection> connection_;
  Task<Read> next_size_;  // always under way, so that the end of an idle connection shows
};

}  // namespace kontiki::kafka_client
