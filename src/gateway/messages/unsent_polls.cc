#include "gateway/messages/unsent_polls.h"

#include <algorithm>
#include <string>

namespace kontiki::gateway {
namespace {

Offsets starts_of(const records::FetchedRecords& fetched) {
  Offsets starts;
  const records::RecordView* before = nullptr;
  for (const records::RecordView& one : fetched.records) {
    if (before == nullptr || before->partition != one.partition || before->topic != one.topic)
      starts.try_emplace({std::string(one.topic), one.partition}, one.offset);
    before = &one;
  }
  return starts;
}

void set_back(Offsets& positions, const Offsets& starts) {
  for (const auto& [partition, start] : starts)
    if (const auto at = positions.find(partition); at != positions.end())
      at->second = std::min(at->second, start);
}

}  // namespace

void UnsentPolls::add(const http::Exchange& exchange, const records::FetchedRecords& fetched) {
  if (!fetched.records.empty()) polls_.push_back({exchange.delivery(), starts_of(fetched)});
}

Offsets UnsentPolls::committable(Offsets positions) const {
  for (const Poll& poll : polls_)
    if (*poll.delivery != http::Delivery::kSent) set_back(positions, poll.starts);
  return positions;
}

void UnsentPolls::rewind(Offsets& positions) {
  for (const Poll& poll : polls_)
    if (*poll.delivery == http::Delivery::kCut) set_back(positions, poll.starts);
  std::erase_if(polls_, [](const Poll& poll) { return *poll.delivery != http::Delivery::kPending; });
}

void UnsentPolls::forget(const TopicPartition& partition) {
  for (Poll& poll : polls_) poll.starts.erase(partition);
}

}  // namespace kontiki::gateway
