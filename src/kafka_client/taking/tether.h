// Tether: ties locks to this process. A leader gives their jobs to others at once when this object or the process ends. If a
// connection breaks, later verdicts are late ones. A new leader knows of the tether from the next take on.
//
// It keeps one connection to each leader. That carries nothing but the requests that tie partitions to it, so a take that
// is cancelled closes none.
#pragma once

#include "kafka/messages/take_jobs.h"
#include "kafka_client/taking/receipt.h"

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>

namespace kontiki::kafka_client {

class Tether {
 public:
  explicit Tether(ClientRef client) : client_(std::move(client)), tied_(client_->loop()) {}

  const std::string& member() const { return member_; }
  std::string next_take_digits();
  // Before the request `take` goes to `leader`.
  Task<> tie(std::int32_t leader, const kafka::TakeJobsRequest& take);

 private:
  struct Line {
    std::unique_ptr<Link> link = {};
    std::set<std::tuple<std::string, Uuid, std::int32_t>> partitions = {};  // with group and topic
    bool is_busy = false;
    Task<> tying = {};
  };
  Task<> send(Line& line, std::int32_t leader, kafka::TakeJobsRequest request, Setter<Outcome<>> tell);
  Task<kafka::TakeJobsResponse> call(Line& line, std::int32_t leader, const kafka::TakeJobsRequest& request);

  const ClientRef client_;
  const std::string member_ = std::string(kTetherIdPrefix) + random_take_digits();
  std::uint64_t takes_ = 0;
  Signal tied_;
  std::map<std::int32_t, Line> lines_;  // by broker
};

std::shared_ptr<Tether> new_tether(ClientRef client);
// The member that holds the locks, as `kontiki group describe` shows it.
const std::string& member_of(const Tether& tether);

}  // namespace kontiki::kafka_client
