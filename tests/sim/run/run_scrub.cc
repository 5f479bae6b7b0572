// Run: the brokers must find and repair all damage by themselves. The audit then reads everything.

#include "multiraft/repair/entry_fetcher.h"
#include "sim/run/run.h"

#include <fmt/format.h>

#include <set>

namespace kontiki::sim {

// The first round that ends may have begun before the last fault, so each shard has to complete two.
bool Run::await_scrubs() {
  std::map<std::pair<std::size_t, std::size_t>, std::set<std::int64_t>> completions;
  std::string what;
  const auto is_scrubbed = [&] {
    what = faults_.all_running() ? "" : "not every broker runs";
    for (std::size_t i = 0; i < cluster_.size() && faults_.all_running(); ++i) {
      multiraft::Node& node = cluster_.broker(i).node();
      for (std::size_t s = 0; s < node.shard_count(); ++s) {
        std::set<std::int64_t>& seen = completions[{i, s}];
        seen.insert(node.shard(s).entry_fetcher().counts().scrub_completed_ms);
        if (seen.size() < 3) what = fmt::format("n{} shard {} completes no scrub", i, s);
      }
    }
    if (what.empty()) what = what_is_missing();
    return what.empty();
  };
  if (run_until(is_scrubbed, 2 * kLivenessUs)) return true;
  if (watch_.verdicts.clean()) watch_.verdicts.stuck("scrub", what);
  return false;
}

}  // namespace kontiki::sim
