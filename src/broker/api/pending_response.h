// PendingResponse: a response whose parts are found one after the other, each by a task of its own. It is sent
// when the last part is there. Shared by the callbacks of the parts; read and written on the shard of the
// connection only.
#pragma once

#include "broker/api/request.h"
#include "broker/shard/shard_context.h"

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

namespace kontiki::broker {

// Counts the error codes of a response's elements, or of their partitions.
template <class Response>
void count_errors(ShardContext& shard, const Response& response) {
  const auto count = [&shard](const auto& elements) {
    for (const auto& element : elements)
      if constexpr (requires { element.partitions.front().error_code; })
        for (const auto& partition : element.partitions) shard.count_error(partition.error_code);
      else
        shard.count_error(element.error_code);
  };
  if constexpr (requires { response.results; })
    count(response.results);
  else if constexpr (requires { response.topics; })
    count(response.topics);
  else if constexpr (requires { response.groups; })
    count(response.groups);
  else if constexpr (requires { response.markers; })
    for (const auto& marker : response.markers) count(marker.topics);
  else
    count(response.responses);
}

template <class Response>
class PendingResponse : public std::enable_shared_from_this<PendingResponse<Response>> {
 public:
  using Shared = std::shared_ptr<PendingResponse>;
  // `when_complete` runs in place of send() when the last part is there.
  using Then = std::move_only_function<void(const Shared&)>;

  PendingResponse(ShardContext& at, Respond<Response> respond, Then when_complete = nullptr)
      : shard(at), respond_(std::move(respond)), when_complete_(std::move(when_complete)) {}

  ShardContext& shard;
  Response response;

  // The caller holds one part itself until it has started all others: it ends with part_done(), too.
  void add_part() { ++open_; }
  void part_done() {
    if (--open_ > 0) return;
    when_complete_ ? when_complete_(this->shared_from_this()) : send();
  }
  void send() {
    count_errors(shard, response);
    respond_(response);
  }

 private:
  Respond<Response> respond_;
  Then when_complete_;
  std::size_t open_ = 1;
};

template <class Response>
auto pending_response(ShardContext& shard, Respond<Response> respond,
                      typename PendingResponse<Response>::Then when_complete = nullptr) {
  return std::make_shared<PendingResponse<Response>>(shard, std::move(respond), std::move(when_complete));
}

}  // namespace kontiki::broker
