// RequestContext and Respond: the arguments of a Kafka API's handler beside its decoded request.
//
// A handler is a plain function
//   void handle(const RequestContext& context, kafka::XRequest request, Respond<kafka::XResponse> respond);
// that runs on the shard of the connection, never blocks, and answers exactly once: at once, or later from a
// callback on the same shard. The connection may be gone by then; answering is harmless. Answers leave in the
// order of the requests, in whatever order they are ready.
#pragma once

#include "base/slice.h"
#include "broker/api/permissions.h"
#include "broker/api/reply.h"
#include "kafka/codec.h"
#include "metadata/types.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::broker {

class ShardContext;
class Throttle;

// Valid during the call of the handler only: copy what is needed later. `shard` outlives every handler.
struct RequestContext {
  ShardContext& shard;  // of the connection
  const kafka::RequestHeader& header;
  const std::string& remote;  // "host:port" of the client, for log lines
  std::size_t buffer_bytes;   // slices of the request keep so many in memory
  std::size_t& work_shard;    // the connection's; a handler sets it if one other does all of the work
  std::uint64_t connection;   // its number on the shard
  const CallerRef& caller;    // null if the client may do everything; most handlers need not look at it
  const std::shared_ptr<Throttle>& throttle;  // null while the cluster has no quotas
  const std::string& user;                    // empty if the client needs no login
  // Unless it is null, a request that lacks a permission or its subject only sets it.
  // The connection then checks the metadata, and tries again.
  bool* is_put_off = nullptr;
  std::int16_t version() const { return header.api_version; }
};

template <class Response>
class Respond {
 public:
  Respond(Reply reply, const kafka::RequestHeader& header)
      : reply_(std::move(reply)), correlation_id_(header.correlation_id), version_(header.api_version) {}

  void operator()(const Response& response) {
    if (!reply_.wanted()) return;
    if (amend_ == nullptr)
      return reply_.send_or_close(kafka::try_encode_response(correlation_id_, response, version_));
    Response amended = response;
    (*amend_)(amended);
    reply_.send_or_close(kafka::try_encode_response(correlation_id_, amended, version_));
  }
  // See Permit. A later change runs before the earlier ones.
  void amend(std::function<void(Response&)> change) {
    if (amend_ != nullptr)
      change = [first = std::move(change), then = std::move(*amend_)](Response& response) {
        first(response);
        then(response);
      };
    amend_ = std::make_unique<std::function<void(Response&)>>(std::move(change));
  }
  void when_cut(std::move_only_function<void()> cut) { reply_.when_cut(std::move(cut)); }
  void prefetch(ReplySink::Depth depth) const { reply_.prefetch(depth); }
  void end_unless_answered(std::string_view why) { end_ = why; }
  void none() { end_.empty() ? reply_.none() : reply_.close(end_); }
  void close(std::string_view why) { reply_.close(why); }
  // False once the connection is gone: work for its sake can stop.
  bool wanted() const { return reply_.wanted(); }
  bool is_behind() const { return reply_.is_behind(); }
  bool has_answers_behind() const { return reply_.has_answers_behind(); }
  // By which the client came: it can reach the brokers at their endpoints of that one.
  metadata::Listener listener() const { return reply_.listener(); }

 private:
  Reply reply_;
  std::int32_t correlation_id_;
  std::int16_t version_;
  std::unique_ptr<std::function<void(Response&)>> amend_;  // usually null
  std::string_view end_;
};

}  // namespace kontiki::broker
