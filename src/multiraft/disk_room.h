// DiskRoom: the stages of a broker's disk while it fills up. A log has to be written to be shortened, so
// messages are refused long before nothing fits any more; everything else goes on.
#pragma once

#include <cstdint>

namespace kontiki::multiraft {

enum class DiskRoom : std::uint8_t {  // from more to less; brokers tell it each other: never renumber
  kEnough = 0,
  kLittle = 1,   // no new messages of producers; the broker takes what a leader sends
  kReserve = 2,  // only messages that free room, and only while no majority has enough
  kNone = 3,     // no messages, except uncommitted ones that block a log
};

}  // namespace kontiki::multiraft
