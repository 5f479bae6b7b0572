// Unenforced: warns in the log for each queue whose attributes for access or encryption have no effect. Each broker warns
// once after its start, and again when the list of a queue's attributes changes. Owned by the Front.
#pragma once

#include "gateway/calls/call.h"

#include <map>
#include <string>

namespace kontiki::gateway::sqs {

class Unenforced {
 public:
  explicit Unenforced(Services& services) : services_(services), changed_(services.loop) {}

  void begin() { watching_ = watch(); }  // once the broker is open
  void look_soon();                      // otherwise it looks once a minute

 private:
  using ByQueue = std::map<std::string, std::string>;  // the names of such attributes
  Task<ByQueue> find();
  Task<> watch();

  Services& services_;
  coro::Signal changed_;
  bool has_changed_ = false;
  Task<> watching_;
};

}  // namespace kontiki::gateway::sqs
