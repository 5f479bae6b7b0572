// The sentences by which a broker names `kontiki recover`. Pure functions.
#pragma once

#include <string>

namespace kontiki::storage {

// This file stands in a data folder while `kontiki recover` changes it together with others. No broker starts on such a folder.
inline constexpr const char* kRecoveringName = "recovering";
// The staging folder of its swap.
inline constexpr const char* kRecoveryStagingName = "recovering.files";

// The command for the data folder, as a shell takes it.
std::string recover_command(const std::string& data_dir);
// Two sentences for damage of which no sound copy exists.
std::string recover_advice(const std::string& data_dir);

}  // namespace kontiki::storage
