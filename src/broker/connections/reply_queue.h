// ReplyQueue: the answers of one connection, in the order of its requests, whichever is ready first. A plain
// value; no I/O. Owned by a Connection.
//
// Bounded by its user (Connection::has_place).
#pragma once

#include "base/check.h"
#include "base/queue.h"
#include "base/slice.h"
#include "kafka/api.h"

#include <boost/container/small_vector.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <utility>
#include <vector>

namespace kontiki::broker {

// A request that is not answered yet.
struct InService {
  kafka::ApiKey key{};
  std::int64_t since_us = 0;
  std::size_t charge = 0;
};

class ReplyQueue {
 public:
  // A place behind all requests before; the number is its own for the life of the queue.
  std::uint64_t open(const InService& request = {}) {
    places_.push_back({.request = request});
    return first_ + places_.size() - 1;
  }
  // The answer of that place; no pieces: it gets none. Each place is filled once.
  InService fill(std::uint64_t place, std::vector<Slice> pieces) {
    CHECK(place >= first_ && place - first_ < places_.size(), "a request is answered once");
    Place& at = places_[place - first_];
    CHECK(!at.filled, "a request is answered once");
    at.filled = true;
    at.pieces = std::move(pieces);
    return at.request;
  }
  // The pieces that can be sent now: those of all filled places up to the first that is not.
  std::vector<Slice> take_ready() {
    std::vector<Slice> ready;
    while (!places_.empty() && places_.front().filled) {
      std::vector<Slice>& pieces = places_.front().pieces;
      if (ready.empty()) ready.swap(pieces);
      std::ranges::move(pieces, std::back_inserter(ready));
      places_.pop_front();
      ++first_;
    }
    return ready;
  }
  std::uint64_t taken() const { return first_; }  // places
  std::size_t size() const { return places_.size(); }
  // The request whose answer all others wait for; null if there is none.
  const InService* first() const {
    return places_.empty() || places_.front().filled ? nullptr : &places_.front().request;
  }
  std::vector<InService> unanswered() const {
    std::vector<InService> all;
    for (const Place& place : places_)
      if (!place.filled) all.push_back(place.request);
    return all;
  }

 private:
  struct Place {
    InService request = {};
    bool filled = false;
    std::vector<Slice> pieces = {};
  };
  std::uint64_t first_ = 0;                                        // number of places_.front()
  Queue<Place, boost::container::small_vector<Place, 1>> places_;  // many clients have one request at a time
};

}  // namespace kontiki::broker
