// RefusedTopics: the names of topics whose creation was refused lately. MirrorMaker writes to a topic although its
// creation failed. The first write would create the topic with the default retention, which deletes the history that
// the source keeps. So no broker creates such a topic by itself for a while.
//
// Owned by the Controller, used on shard 0. It lives in memory only.
#pragma once

#include "broker/cluster/peer_call.h"
#include "env/executor.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::broker {

// A set of names, each of which expires.
class RecentNames {
 public:
  static constexpr std::int64_t kKeptUs = 15 * 60'000'000ll;  // MirrorMaker tries again every ten minutes
  static constexpr std::size_t kNamesMax = 20'000;            // the oldest one makes room

  void add(const std::string& name, std::int64_t now_us);
  bool has(const std::string& name, std::int64_t now_us) const;

 private:
  std::map<std::string, std::int64_t> added_us_;
  std::deque<std::pair<std::string, std::int64_t>> order_;  // of all additions, oldest first
};

struct RefusedTopics {
  RecentNames barred;  // they are not created automatically
  RecentNames logged;  // the log has told why their automatic creation failed
};

struct BarTopicsCall {
  static constexpr PeerCall kKind = PeerCall::kBarTopics;
  using Answer = NoFields;
  std::vector<std::string> names = {};
  static void fields(auto& io, auto& self) { io(self.names); }
  bool is_valid() const;
};
void serve(ShardContext& at, const BarTopicsCall& call, CallDone<BarTopicsCall> done);

// One line of the log. `name` and `reason` may hold any text of a client.
void log_refused_creation(std::string_view name, std::string_view sender, std::string_view reason,
                          bool is_barred = false);

// Tells the running brokers. `done` runs on `home` when each has answered or failed to.
void bar_topics(ShardContext& home, std::vector<std::string> names, env::Task done);

}  // namespace kontiki::broker
