// ServiceWatch: says in the log when a broker cannot serve clients for a while, why, and when it can again. Owned by the
// Server, used on shard 0.
#pragma once

#include "broker/broker.h"
#include "env/executor.h"

#include <cstdint>
#include <functional>
#include <string>

namespace kontiki::server {

class ServiceWatch {
 public:
  // `broker` outlives it; `reason` says what is missing, `began` runs when clients are served for the first time.
  ServiceWatch(broker::Broker& broker, std::function<std::string()> reason, env::Task began);
  void look();  // from now on
  void stop();

 private:
  broker::Broker& broker_;
  const std::function<std::string()> reason_;
  env::Task began_;  // null once it has run
  std::int64_t served_us_;
  bool is_told_ = false;  // that it serves nobody
  bool is_stopped_ = false;
};

}  // namespace kontiki::server
