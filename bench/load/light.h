// The light client: closed loops on plain sockets, with one epoll for each thread. A producer sends the same
// ready-made request again and again, so the client leaves nearly all of the CPU to the servers. It follows no change
// of leaders: an error in an answer ends the program.
//
// light.cc has the loop. A file light_<driver>.cc has the bytes of one protocol.
#pragma once

#include "base/slice.h"
#include "load.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::bench {

// The protocol's side of one connection.
class Conversation {
 public:
  struct Answer {
    std::size_t bytes = 0;            // its length on the wire
    std::uint64_t messages = 0;       // acknowledged or delivered
    std::string_view follow_up = {};  // the request goes on with these bytes, and has another answer
  };

  virtual ~Conversation() = default;
  virtual bool has_request() const { return true; }
  // Valid until its answer has come.
  virtual std::string_view request() = 0;
  // The answer at the start of `received`, if all of it is there.
  virtual std::optional<Answer> answer(const Slice& received) = 0;
};

struct LightConnection {
  int fd = -1;  // connected; the loop closes it
  std::unique_ptr<Conversation> conversation = {};
  bool is_consumer = false;
};

// Producer i and consumer i use partition i modulo the number of partitions, at its leader.
std::vector<LightConnection> connect_light_kafka(const LoadOptions& options);
std::vector<LightConnection> connect_light_redis(const LoadOptions& options);
std::vector<LightConnection> connect_light_nats(const LoadOptions& options);

// Each producer and each consumer is a connection. The window counts requests.
LoadResult run_light(const LoadOptions& options);

}  // namespace kontiki::bench
