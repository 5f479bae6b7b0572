// Users: those who may log in, and their access keys. A value; part of the Cluster.
#pragma once

#include "base/bytes_io.h"
#include "base/limits.h"
#include "metadata/changes.h"
#include "metadata/command.h"

#include <cstdint>
#include <map>
#include <string>

namespace kontiki::metadata {

inline constexpr std::size_t kAccessKeysMax =
    2 * limits::kUsersMax;  // each user can be changing to a new key

class Users {
 public:
  const std::map<std::string, ScramCredentials, std::less<>>& all() const { return users_; }
  const AccessKeys& access_keys() const { return access_keys_; }

  // `level` is the cluster's feature level.
  Error check(const SetUserCredentials& command, std::uint32_t level) const;
  Error check(const SetAccessKey& command, std::uint32_t level) const;
  void execute(const SetUserCredentials& command, ApplyResult& result);
  void execute(const SetAccessKey& command, ApplyResult& result);

  // The two parts stand apart in a snapshot.
  bool read(ByteReader& in);
  bool read_access_keys(ByteReader& in);
  friend bool operator==(const Users&, const Users&) = default;

 private:
  // Invariant: each has a credential. Bounded by limits::kUsersMax.
  std::map<std::string, ScramCredentials, std::less<>> users_;
  // Bounded by kAccessKeysMax.
  AccessKeys access_keys_;
};

}  // namespace kontiki::metadata
