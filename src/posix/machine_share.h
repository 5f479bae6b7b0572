// MachineShare: the processors and memory that this process may use. It may be kept to some of the
// processors, and its control groups (of either version) give it a share of them and of the memory. Asked
// once, at the start, by server/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace kontiki::posix {

struct MachineShare {
  std::size_t processors = 1;
  std::uint64_t memory_bytes = 0;
};

// What `groups`, the folder of the control groups (of version 1: of one controller), says of the group at
// `path` in it and of those above,
// where that is less than `machine`.
MachineShare share_in_groups(const std::string& groups, const std::string& path, MachineShare machine);

MachineShare share_of_this_process();

}  // namespace kontiki::posix
