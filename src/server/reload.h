// Reload: at SIGHUP, reads the certificates, the users and the configuration file again. Owned by the Server, used on
// shard 0.
#pragma once

#include "broker/broker.h"
#include "env/clock.h"
#include "server/server_config.h"
#include "server/server_networks.h"

#include <string>

namespace kontiki::server {

class Reload {
 public:
  // All of these outlive it, and it outlives the process's last thread.
  Reload(const ServerConfig& config, ServerNetworks& networks, broker::Broker& broker)
      : config_(config), networks_(networks), broker_(broker) {}
  void begin();

 private:
  void read_settings();
  void read_users_aside();
  void users_read(const Result<broker::GivenUsers, std::string>& users);

  const ServerConfig& config_;  // of the start
  ServerNetworks& networks_;
  broker::Broker& broker_;
  bool is_reading_ = false;
  bool is_due_again_ = false;  // the file may have changed since it was read
};

}  // namespace kontiki::server
