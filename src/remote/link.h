// Link: one Kafka connection to one broker, with one request at a time. After a failure, or a call that was cancelled, it
// can only be destroyed.
#pragma once

#include "env/network.h"
#include "kafka/codec.h"
#include "remote/imports.h"

#include <cstdint>
#include <memory>
#include <vector>

namespace kontiki::remote {

template <class Request>
using ResponseTo = typename kafka::MessageOf<Request>::Response;

// The failure of a request that has no answer. It passes.
unexpected<Problem> unanswered(std::int32_t node);

// The entry of an answer to a request about one thing.
template <class Entry>
Outcome<const Entry*> only_entry(const std::vector<Entry>& entries) {
  if (entries.size() == 1) return &entries.front();
  return refuse(Code::kKafka, "A broker has sent an answer that does not fit its request.");
}

class Link {
 public:
  // `links` counts it while it lives.
  Link(const Loop& loop, std::int32_t node, std::unique_ptr<env::Connection> connection, std::size_t& links);

  std::int32_t node() const { return node_; }
  bool is_closed() const { return next_size_.is_done(); }  // between two calls

  // `wait_ms`: the time for which the request itself asks the broker to wait.
  template <class Request>
  Task<ResponseTo<Request>> call(const Request& request, std::int16_t version, std::int32_t wait_ms = 0) {
    connection_->send(kafka::encode_request(0, "kontiki-http", request, version));
    return answer<ResponseTo<Request>>(version, wait_ms);
  }

 private:
  using Read = std::optional<Slice>;  // none: closed or late

  template <class Response>
  Task<Response> answer(std::int16_t version, std::int32_t wait_ms) {
    const Slice body = co_await read_answer(kafka::MessageOf<Response>::kKey, version, wait_ms);
    auto response = kafka::decode<Response>(body, version);
    if (!response) co_await unanswered(node_);
    co_return std::move(*response);
  }
  Task<Slice> read_answer(kafka::ApiKey key, std::int16_t version, std::int32_t wait_ms);
  Task<Read> read(std::size_t bytes);

  const Loop& loop_;
  const std::int32_t node_;
  const Counted counted_;
  const std::unique_ptr<env::Connection> connection_;
  Task<Read> next_size_;  // always under way, so that the end of an idle connection shows
};

}  // namespace kontiki::remote
