// NameLookups: resolves host names. Each name is looked up on a thread of its own, so that one
// for which the name service takes long delays no other. A caller that asks for it meanwhile gets the same
// answer. While the name service fails or is slow, callers get the last addresses that it gave for the name.
//
// Owned by an AsioNetwork, for the *.cc files of posix/; used from every shard. A lookup may outlive it, and
// the loop that waits for it.
#pragma once

#include "posix/asio_executor_impl.h"

#include <boost/asio/ip/address.hpp>

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace kontiki::posix {

class NameLookups {
 public:
  struct Answer {
    boost::system::error_code error;
    std::vector<asio::ip::address> addresses;
  };
  using Done = std::move_only_function<void(const Answer&)>;

  NameLookups();
  ~NameLookups();
  // `done` runs on the loop of `context`, where this is called.
  void look_up(const std::string& name, LoopContext& context, Done done);

 private:
  struct UnderWay;
  const std::shared_ptr<UnderWay> under_way_;  // shared with the threads
};

}  // namespace kontiki::posix
