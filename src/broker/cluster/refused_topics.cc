#include "broker/cluster/refused_topics.h"

#include "base/log.h"
#include "base/utf8.h"
#include "broker/cluster/cluster_node.h"
#include "metadata/names.h"

#include <algorithm>
#include <memory>

namespace kontiki::broker {

void RecentNames::add(const std::string& name, std::int64_t now_us) {
  added_us_[name] = now_us;
  order_.emplace_back(name, now_us);
  if (order_.size() <= kNamesMax) return;
  const auto oldest = added_us_.find(order_.front().first);
  if (oldest != added_us_.end() && oldest->second == order_.front().second) added_us_.erase(oldest);
  order_.pop_front();
}

bool RecentNames::has(const std::string& name, std::int64_t now_us) const {
  const auto at = added_us_.find(name);
  return at != added_us_.end() && now_us - at->second < kKeptUs;
}

bool BarTopicsCall::is_valid() const {
  return std::ranges::all_of(names,
                             [](const std::string& one) { return metadata::is_valid_topic_name(one); });
}

void log_refused_creation(std::string_view name, std::string_view sender, std::string_view reason,
                          bool is_barred) {
  constexpr std::size_t kShownBytesMax = 500;
  log(LogLevel::kWarning, "The topic {:?} was not created for {}: {:?}{}", short_text(name, kShownBytesMax),
      sender, short_text(reason, kShownBytesMax),
      is_barred ? ". For 15 minutes no write creates it with the default retention." : "");
}

void bar_topics(ShardContext& home, std::vector<std::string> names, env::Task done) {
  struct Telling {
    std::size_t left;
    env::Task done;
  };
  names.resize(std::min(names.size(), RecentNames::kNamesMax));
  home.to_shard(0, [from = home.number(), call = BarTopicsCall{std::move(names)},
                    done = std::move(done)](ShardContext& at) mutable {
    std::vector<NodeId> nodes{at.self()};
    for (const NodeId node : at.broker().node().alive())
      if (node != at.self()) nodes.push_back(node);
    const auto telling = std::make_shared<Telling>(Telling{nodes.size(), std::move(done)});
    for (const NodeId node : nodes)
      ask_broker(at, node, call, [&at, from, telling](const CallResult<BarTopicsCall>&) {
        if (--telling->left > 0) return;
        at.to_shard(from, [then = std::move(telling->done)](ShardContext&) mutable { then(); });
      });
  });
}

}  // namespace kontiki::broker
