// Silence: a command that waits for a cluster whose brokers it cannot reach, or that refuses its login, says so, once, on standard error. Owned by one
// command, whose thread it blocks for a moment when it looks.
#pragma once

#include "commands/terminal/shared.h"

#include <chrono>
#include <cstdio>
#include <functional>
#include <string>
#include <utility>

namespace kontiki::commands {

class Silence {
 public:
  using Cause = std::function<std::string()>;  // as the function of Client with the same name
  // `err`: for the line. Lasts from now on.
  Silence(const Client& client, std::FILE* err)
      : Silence([&client] { return client.refused_login(); }, [&client] { return client.out_of_reach(); },
                err) {}
  Silence(Cause refused_login, Cause out_of_reach, std::FILE* err)
      : refused_login_(std::move(refused_login)), out_of_reach_(std::move(out_of_reach)), err_(err) {}

  void ended() { is_over_ = true; }
  // To be called while nothing comes.
  void lasts();

 private:
  const Cause refused_login_;
  const Cause out_of_reach_;
  std::FILE* err_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  bool is_over_ = false;
  bool has_named_login_ = false;
};

}  // namespace kontiki::commands
