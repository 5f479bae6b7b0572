#include "storage/wal/wal_names.h"

#include "storage/codec.h"

namespace kontiki::storage {

std::string wal_path(const std::string& dir, std::uint64_t number) {
  return dir + "/" + number_name(number, ".wal");
}

std::string kept_path(const std::string& dir, std::uint64_t number) {
  return dir + "/" + number_name(number, ".kept");
}

std::string kept_list_path(const std::string& dir, std::uint64_t number) {
  return dir + "/" + number_name(number, ".list");
}

void give_kept_name(env::Disk& disk, const std::string& dir, std::uint64_t number) {
  const std::string from = wal_path(dir, number);
  require(disk.rename(from, kept_path(dir, number)), "rename", from);
  require(disk.sync_dir(dir), "sync the folder", dir);
}

}  // namespace kontiki::storage
