// ask: a request that any broker takes, put to one after the other until one answers. Blocking, on the
// command's thread.
#pragma once

#include "client/connection/client.h"
#include "client/connection/raw_call.h"
#include "env/network.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace kontiki::client {

inline constexpr std::size_t kBrokersAsked = 3;

// The answer of the first broker that gives one within `seconds`.
template <class Request>
std::optional<typename kafka::MessageOf<Request>::Response> ask(Client& client, const Request& request,
                                                                std::int16_t version, int seconds) {
  const auto brokers = client.brokers();
  if (!brokers) return std::nullopt;
  for (std::size_t i = 0; i < std::min(kBrokersAsked, brokers->size()); ++i) {
    const auto address = env::parse_address((*brokers)[i].address);
    if (!address) continue;
    if (auto answer = raw_call(*address, request, version, seconds)) return answer;
  }
  return std::nullopt;
}

// The failure where none did: the sentence, and whom this machine cannot reach.
inline Failure unanswered(const Client& client, std::string message) {
  const std::string closed = client.out_of_reach();
  return {ExitCode::kUnreachable,
          closed.empty() ? std::move(message) : fmt::format("{}; {}", message, closed)};
}

}  // namespace kontiki::client
