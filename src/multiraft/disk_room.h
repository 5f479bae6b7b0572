// DiskRoom: the stages of a broker's disk while it fills up. A log has to be written to be shortened, so
// messages are refused long before nothing fits any more; everything else goes on.
#pragma once

#include <cstdint>

namespace kontiki::multiraft {

enum class DiskRoom : std::uint8_t {  // from more to less; brokers tell it each other: never renumber
  kEnough = 0,
  kLittle = 1,  // no new messages, but those that are under way
  kNone = 2,    // no messages
};

}  // namespace kontiki::multiraft
