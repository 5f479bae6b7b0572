#include "kafka_client/jobs/broken_flows.h"

#include <fmt/format.h>

namespace kontiki::kafka_client {

void BrokenFlows::note_kept(std::int64_t count, const std::string& why) {
  if (kept_ == 0) why_kept_ = why;
  kept_ += count;
}

std::string BrokenFlows::kept_text() const {
  if (kept_ == 0) return {};
  if (kept_ == 1) return fmt::format("1 letter stays, because {}.", why_kept_);
  return fmt::format("{} letters stay. The first stays because {}.", kept_, why_kept_);
}

}  // namespace kontiki::kafka_client
