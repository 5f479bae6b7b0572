// Silence: a command that waits for a cluster whose brokers it cannot reach, or that refuses its login, says so, once, on standard error. Owned by one
// command, whose thread it blocks for a moment when it looks.
#pragma once

#include "client/connection/client.h"

#include <chrono>
#include <cstdio>

namespace kontiki::client {

class Silence {
 public:
  // `err`: for the line. Lasts from now on.
  Silence(const Client& client, std::FILE* err) : client_(client), err_(err) {}

  void ended() { is_over_ = true; }
  // To be called while nothing comes.
  void lasts();

 private:
  const Client& client_;
  std::FILE* err_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  bool is_over_ = false;
  bool has_named_login_ = false;
};

}  // namespace kontiki::client
