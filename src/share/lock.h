// The lock that a change gives, and the holder of locks in a window. Values.
#pragma once

#include "base/bytes_io.h"
#include "model/taker.h"

#include <cstdint>
#include <optional>
#include <string>

namespace kontiki::share {

// Who acquires, and for how long.
struct Lock {
  std::string member;
  std::int32_t ms = 0;
  // None: the member id encodes the taker (model/member_id.h). A stated one needs level 13.
  std::optional<Taker> stated_taker = {};

  // It states the taker only if the id does not encode it.
  static Lock of(std::string member, const Taker& taker, std::int32_t ms);
  Taker taker() const;
  friend bool operator==(const Lock&, const Lock&) = default;
};

// All ranges of a member share one. It comes from the member's first lock.
struct Holder {
  std::string member;
  Taker taker;

  bool is_encoded_in_id() const;
  friend bool operator==(const Holder&, const Holder&) = default;
};

void write(ByteWriter& out, const Taker& taker);
bool read(ByteReader& in, Taker& taker);  // false on bytes that write() does not make

}  // namespace kontiki::share
