// Inspector: answers InspectSource. Each request has connections of its own, so it disturbs no mirror. Owned by the Puller.
#pragma once

#include "kafka/messages/inspect_source.h"
#include "mirror/home.h"

#include <functional>
#include <list>

namespace kontiki::mirror {

class Inspector {
 public:
  using Done = std::move_only_function<void(kafka::InspectSourceResponse)>;  // runs on the broker's shard 0
  explicit Inspector(Home& home) : home_(home) {}

  void begin(kafka::InspectSourceRequest request, Done done);

 private:
  static constexpr std::size_t kRunningMax = 8;  // further requests are told to try again

  Task<> answer(kafka::InspectSourceRequest request, Done done);
  void reply(kafka::InspectSourceResponse response, Done done);

  Home& home_;
  std::list<Task<>> running_;
};

}  // namespace kontiki::mirror
