// Room on the disk behind the end of a file. Files that grow side by side would else get their blocks in turn, and each
// flush would write the tables of all these pieces. Both calls are hints: a failure only costs speed or room.
#pragma once

#include <cstdint>

namespace kontiki::posix {

// Reserves room up to the length `bytes`, or none if the disk lacks some of it. The size and the bytes stay.
void reserve_room(int file, std::uint64_t bytes);

// A small rest stays, since the file system may wait for the device when it takes room back.
void drop_room_behind_end(int file);

}  // namespace kontiki::posix
