// Reload: at SIGHUP, reads the certificates, the users and the configuration file again. It also reads the users when
// their file has changed. Owned by the Server, used on shard 0.
#pragma once

#include "broker/broker.h"
#include "env/clock.h"
#include "server/server_config.h"
#include "server/server_networks.h"

#include <filesystem>
#include <string>

namespace kontiki::server {

class Reload {
 public:
  // All of these outlive it, and it outlives the process's last thread.
  Reload(const ServerConfig& config, ServerNetworks& networks, broker::Broker& broker)
      : config_(config), networks_(networks), broker_(broker) {}
  void begin();
  // Call it every few seconds.
  void look_after_users();

 private:
  std::filesystem::file_time_type time_of_users() const;
  void read_settings();
  void read_users_soon();
  void read_users_aside();
  void users_read(const Result<broker::GivenUsers, std::string>& users);

  const ServerConfig& config_;  // of the start
  ServerNetworks& networks_;
  broker::Broker& broker_;
  // The file of the users had these times when it was last read, and at the last look.
  std::filesystem::file_time_type read_time_ = time_of_users();
  std::filesystem::file_time_type seen_time_ = read_time_;
  bool is_reading_ = false;
  bool is_due_again_ = false;  // the file may have changed since it was read
};

}  // namespace kontiki::server
