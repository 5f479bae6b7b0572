// Cluster: the access keys of users.
#include "base/limits.h"
#include "metadata/cluster.h"

#include <utility>

namespace kontiki::metadata {
namespace {

constexpr std::size_t kAccessKeysMax = 2 * limits::kUsersMax;  // each user can be changing to a new key

bool is_part_of_a_key(std::string_view text) {
  return !text.empty() && text.size() <= limits::kMetadataTextBytesMax;
}

}  // namespace

Error Cluster::check_command(const SetAccessKey& command) const {
  if (level_ < kLevelOfQueues) return Error::kInvalidRequest;
  const auto known = access_keys_.find(command.id);
  if (!command.key) return known == access_keys_.end() ? Error::kUnknownUser : Error::kNone;
  const AccessKey& key = *command.key;
  if (!is_part_of_a_key(command.id) || !is_part_of_a_key(key.user) || !is_part_of_a_key(key.secret))
    return Error::kInvalidCredential;
  if (known == access_keys_.end()) return access_keys_.size() < kAccessKeysMax ? Error::kNone : Error::kLimit;
  const bool is_repeat = known->second.user == key.user && known->second.secret == key.secret;
  return is_repeat ? Error::kNone : Error::kInvalidRequest;
}

void Cluster::execute(const SetAccessKey& command, ApplyResult&) {
  if (command.key)
    access_keys_.emplace(command.id, *command.key);
  else
    access_keys_.erase(command.id);
}

}  // namespace kontiki::metadata
