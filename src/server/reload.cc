#include "server/reload.h"

#include "base/log.h"
#include "server/server_keys.h"

#include <thread>
#include <utility>

namespace kontiki::server {

void Reload::begin() {
  log(LogLevel::kInfo, "SIGHUP: reading settings, certificates and users again");
  read_settings();
  networks_.look_after_certificates(config_.node_id, broker_.shard(0).findings());
  if (!config_.users_file.empty()) read_users_soon();
}

// A file that is gone has the earliest time, so its loss is a change that the next read reports.
std::filesystem::file_time_type Reload::time_of_users() const {
  std::error_code missing;
  return std::filesystem::last_write_time(config_.users_file, missing);
}

// A file counts only once it has stayed the same between two looks, because its writer may not have finished.
void Reload::look_after_users() {
  if (config_.users_file.empty()) return;
  const auto time = time_of_users();
  if (std::exchange(seen_time_, time) == time && time != read_time_) read_users_soon();
}

void Reload::read_users_soon() {
  read_time_ = time_of_users();
  if (is_reading_) {
    is_due_again_ = true;
  } else {
    read_users_aside();
  }
}

void Reload::read_settings() {
  if (!config_.file) return;
  const auto fresh = make_server_config(config_.file, config_.flags, config_.environment);
  if (!fresh) return log(LogLevel::kWarning, "The settings were not reloaded: {}", fresh.error());
  broker_.set_live_settings(*fresh);
  const auto text_in = [](const ServerConfig& config, const ServerKey& key) {
    const auto given = config.given.find(key.name());
    return given == config.given.end() ? key.default_text : given->second.text;
  };
  for (const KeySection& section : key_sections())
    for (const ServerKey& key : section.keys) {
      if (text_in(*fresh, key) == text_in(config_, key)) continue;
      // The old value of bucket-keys may be the keys themselves.
      if (key.live_name.empty())
        log(LogLevel::kWarning, "The new value of {} needs a restart. Until then it stays {}.", key.name(),
            key.name() == "bucket-keys" ? "as it is" : text_in(config_, key));
      else if (broker_.shard(0).options().stored_for.contains(key.live_name))
        log(LogLevel::kWarning, "The file's value of {} has no effect while the cluster stores {}.",
            key.name(), key.live_name);
    }
}

// A password takes milliseconds, and clients wait for the shard.
void Reload::read_users_aside() {
  is_reading_ = true;
  std::thread([this] {
    broker_.shard(0).executor().post([this, users = read_users(config_.users_file)] { users_read(users); });
  }).detach();
}

void Reload::users_read(const Result<broker::GivenUsers, std::string>& users) {
  is_reading_ = false;
  if (std::exchange(is_due_again_, false)) return read_users_aside();
  if (!users) return log(LogLevel::kWarning, "the users were not reloaded: {}", users.error());
  broker_.set_users(*users);
  log(LogLevel::kInfo, "users in {}: {}", config_.users_file, users->size());
}

}  // namespace kontiki::server
