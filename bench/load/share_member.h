// A member of a share group that reads a topic of one partition. Debian's librdkafka has no share consumer, so this one
// sends the requests of Java's with its default settings: a fetch waits for 500 ms, and accepts the records of the fetch
// before it. Any error ends the program, a change of leaders included. The threads are as in driver.h.
#pragma once

#include "driver.h"

#include <cstdint>
#include <memory>
#include <string>

namespace kontiki::bench {

// Returns when the member has joined and gets all records that are written from now on. With `releases_odd` it
// releases the records with odd offsets.
std::unique_ptr<Consumer> make_share_member(const std::string& servers, const std::string& topic,
                                            std::int32_t records_max, bool releases_odd,
                                            OnMessage on_message);

}  // namespace kontiki::bench
