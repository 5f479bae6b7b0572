// The names of the files in the folder of a write-ahead log.
#pragma once

#include "env/disk.h"

#include <cstdint>
#include <string>

namespace kontiki::storage {

std::string wal_path(const std::string& dir, std::uint64_t number);
std::string kept_path(const std::string& dir, std::uint64_t number);
std::string kept_list_path(const std::string& dir, std::uint64_t number);
// Makes a kept file of a WAL file, durably: under its old name it must not come back when it has holes.
void give_kept_name(env::Disk& disk, const std::string& dir, std::uint64_t number);

}  // namespace kontiki::storage
