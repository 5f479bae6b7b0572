// GoneWatch: ends the waits for a broker that the cluster has declared gone. A machine that vanishes closes no
// connection, so a request to it would wait for its timeout, long after the new leader is known.
//
// Owned by whoever makes Links, and outlives them. It has no timer while nothing waits.
#pragma once

#include "env/network.h"
#include "kafka_client/imports.h"

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <utility>

namespace kontiki::kafka_client {

// The other end of a connection. A command may know only its address.
struct Destination {
  std::int32_t node = -1;
  env::Address address = {};
  friend auto operator<=>(const Destination&, const Destination&) = default;
};
using Destinations = std::set<Destination>;

class GoneWatch {
  struct Entry {
    Destination to;
    std::int64_t overdue_us = 0;
    env::Task give_up;  // null once it has run
  };
  using Entries = std::list<Entry>;

 public:
  struct Pace {
    std::int64_t every_us = 0;
    // Set if a look is expensive. It then covers only the waits that take so much longer than expected.
    std::optional<std::int64_t> overdue_us = {};
  };
  // Returns those of the destinations that are gone. After a failure it is called again.
  using Find = std::function<Task<Destinations>(Destinations)>;

  GoneWatch(const Loop& loop, Pace pace, Find find) : loop_(loop), pace_(pace), find_(std::move(find)) {}

  // One wait, for as long as this object lives. `give_up` runs at most once, and must not end a wait itself.
  class Waiting {
   public:
    Waiting(GoneWatch& watch, const Destination& to, std::int64_t expected_us, env::Task give_up);
    ~Waiting() { entries_->erase(at_); }
    Waiting(const Waiting&) = delete;
    Waiting& operator=(const Waiting&) = delete;

   private:
    const std::shared_ptr<Entries> entries_;
    Entries::iterator at_;
  };

 private:
  Task<> run();

  const Loop& loop_;
  const Pace pace_;
  const Find find_;
  const std::shared_ptr<Entries> entries_ = std::make_shared<Entries>();  // bounded by the connections
  std::optional<Task<>> running_;
};

}  // namespace kontiki::kafka_client
