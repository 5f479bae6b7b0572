#include "mirror/keepers/fact_follower.h"

#include "kafka_client/mirrors/queue_state.h"
#include "mirror/work.h"

#include <utility>
#include <vector>

namespace kontiki::mirror {

// The known pages are compared side by side, because a million ids are 300 round trips.
Task<> FactFollower::round(Client& source, const TopicPartition& at, const std::vector<std::string>& kinds,
                           std::int64_t end, const Send& send) {
  constexpr std::size_t kRememberedRowsMin = 64;  // a shorter page joins the next one
  for (const std::string& kind : kinds) {
    std::map<std::int64_t, Sent>& pages = sent_[kind];
    std::vector<kafka::ListFactsRequest> requests;
    std::int64_t from = 0;
    for (const auto& [to, sent] : pages) {
      if (to > end) break;
      requests.push_back({at.topic, at.partition, kind, from, to, sent.from == from ? sent.digest : 0});
      from = to;
    }
    requests.push_back({at.topic, at.partition, kind, from, end});
    const std::function<Task<>(std::size_t)> follow = [&](std::size_t i) -> Task<> {
      kafka::ListFactsRequest& request = requests[i];
      while (request.from_offset < request.end_offset) {
        const kafka::ListFactsResponse listed = co_await kafka_client::list_facts(source, request);
        const kafka::FactPage& page = listed.page;
        request.from_offset = page.end_offset;
        if (listed.digest == std::exchange(request.known_digest, 0)) continue;
        pages.erase(request.end_offset);
        const Task<> sending = send(page);
        co_await sending;
        // The last page still grows. It also has all outcomes, of which the copy may take more when it has finished more.
        if (page.end_offset < request.end_offset ||
            (page.end_offset < end && page.rows.size() >= kRememberedRowsMin))
          pages[page.end_offset] = {page.from_offset, listed.digest};
      }
    };
    co_await run_each(requests.size(), follow);
  }
}

}  // namespace kontiki::mirror
