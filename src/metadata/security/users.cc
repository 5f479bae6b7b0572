#include "metadata/security/users.h"

#include "base/limits.h"
#include "metadata/fields.h"
#include "metadata/replay_levels.h"

#include <utility>

namespace kontiki::metadata {
namespace {

bool is_part_of_a_key(std::string_view text) {
  return !text.empty() && text.size() <= limits::kMetadataTextBytesMax;
}

}  // namespace

Error Users::check(const SetUserCredentials& command, std::uint32_t) const {
  if (command.user.empty() || !is_short_text(command.user)) return Error::kInvalidCredential;
  for (const auto& [mechanism, credential] : command.set)
    if (!is_short_text(credential.salt) || !is_short_text(credential.stored_key) ||
        !is_short_text(credential.server_key))
      return Error::kInvalidCredential;
  const auto known = users_.find(command.user);
  for (const ScramMechanism mechanism : command.remove)
    if (known == users_.end() || !known->second.contains(mechanism)) return Error::kUnknownUser;
  return known != users_.end() || users_.size() < limits::kUsersMax ? Error::kNone : Error::kLimit;
}

void Users::execute(const SetUserCredentials& command, ApplyResult& result) {
  const bool is_new = !users_.contains(command.user);
  ScramCredentials& credentials = users_[command.user];
  for (const ScramMechanism mechanism : command.remove) credentials.erase(mechanism);
  for (const auto& [mechanism, credential] : command.set) credentials[mechanism] = credential;
  // A new user gets no keys of an earlier user of that name, such as one of a --users file.
  if (is_new || credentials.empty())
    std::erase_if(access_keys_, [&](const auto& key) { return key.second.user == command.user; });
  if (!credentials.empty()) return;
  users_.erase(command.user);
  result.changes.emplace_back(AccessChanged{});
}

Error Users::check(const SetAccessKey& command, std::uint32_t level) const {
  if (level < kLevelOfQueues) return Error::kInvalidRequest;
  const auto known = access_keys_.find(command.id);
  if (!command.key) return known == access_keys_.end() ? Error::kUnknownUser : Error::kNone;
  const AccessKey& key = *command.key;
  if (!is_part_of_a_key(command.id) || !is_part_of_a_key(key.user) || !is_part_of_a_key(key.secret))
    return Error::kInvalidCredential;
  if (known == access_keys_.end()) return access_keys_.size() < kAccessKeysMax ? Error::kNone : Error::kLimit;
  const bool is_repeat = known->second.user == key.user && known->second.secret == key.secret;
  return is_repeat ? Error::kNone : Error::kInvalidRequest;
}

void Users::execute(const SetAccessKey& command, ApplyResult&) {
  if (command.key)
    access_keys_.emplace(command.id, *command.key);
  else
    access_keys_.erase(command.id);
}

bool Users::read(ByteReader& in) {
  return read_fields(in, MetadataFields{}, users_);
}

bool Users::read_access_keys(ByteReader& in) {
  return read_fields(in, MetadataFields{}, access_keys_);
}

}  // namespace kontiki::metadata
