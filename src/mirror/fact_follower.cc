#include "mirror/fact_follower.h"

#include "remote/queue_state.h"

#include <algorithm>
#include <vector>

namespace kontiki::mirror {

Task<> FactFollower::round(Client& source, const TopicPartition& at, std::int64_t end, const Send& send) {
  constexpr std::size_t kRememberedRowsMin = 64;  // a shorter page joins the next one
  const std::vector<std::string> kinds = remote::fact_kinds();
  for (const std::string& kind : kinds) {
    std::map<std::int64_t, Sent>& pages = sent_[kind];
    kafka::ListFactsRequest request{at.topic, at.partition, kind};
    while (request.from_offset < end) {
      const auto known = pages.upper_bound(request.from_offset);
      const bool is_known = known != pages.end() && known->first <= end;
      request.end_offset = is_known ? known->first : end;
      request.known_digest = is_known && known->second.from == request.from_offset ? known->second.digest : 0;
      const kafka::ListFactsResponse listed = co_await remote::list_facts(source, request);
      const kafka::FactPage& page = listed.page;
      request.from_offset = page.end_offset;
      if (listed.digest == request.known_digest) continue;
      if (is_known) known->second.digest = 0;
      const Task<> sending = send(page);
      co_await sending;
      // The copy takes only the outcomes of the jobs that it has finished, so the same page may bring more later.
      if (page.rows.size() < kRememberedRowsMin || kind == kafka::kOutcomeFacts)
        pages.erase(page.end_offset);
      else
        pages[page.end_offset] = {page.from_offset, listed.digest};
    }
  }
}

}  // namespace kontiki::mirror
