#include "multiraft/peers/early_messages.h"

#include <utility>

namespace kontiki::multiraft {
namespace {

constexpr std::size_t kEarlyMessagesMax = 4096;
constexpr std::size_t kEarlyPerLogMax = 16;
constexpr std::int64_t kEarlyUs = 2'000'000;

}  // namespace

// Where there is no room the older ones go, which raft sends anew: the last word of a leader may be that it
// leads no more. Entries are not kept, since a leader's first message may bring a MiB of them: without them
// it still asks what this member has, and they follow the answer.
void EarlyMessages::keep(RaftMessage message, std::int64_t now_us) {
  if (auto* request = std::get_if<raft::AppendRequest>(&message.message.body)) shorten(*request, 0);
  message.entries = {};
  if (early_messages_ >= kEarlyMessagesMax) {
    early_.clear();
    early_messages_ = 0;
  }
  Early& early = early_[message.log_id];
  if (early.messages.size() >= kEarlyPerLogMax) early_messages_ -= std::exchange(early.messages, {}).size();
  if (early.messages.empty()) early.until_us = now_us + kEarlyUs;
  early.messages.push_back(std::move(message));
  ++early_messages_;
}

// It is down. A replica that is created later is told of the nodes that are down then, so nothing would tell it
// that what this one said before is not true any more.
void EarlyMessages::forget(const Peer& peer) {
  for (auto& [id, early] : early_)
    early_messages_ -= std::erase_if(
        early.messages, [&](const RaftMessage& message) { return peer.is(message.message.from); });
}

std::vector<RaftMessage> EarlyMessages::take(LogId id) {
  auto early = early_.extract(id);
  if (!early) return {};
  early_messages_ -= early.mapped().messages.size();
  return std::move(early.mapped().messages);
}

void EarlyMessages::expire(std::int64_t now_us) {
  std::erase_if(early_, [&](const auto& early) {
    if (early.second.until_us > now_us) return false;
    early_messages_ -= early.second.messages.size();
    return true;
  });
}

}  // namespace kontiki::multiraft
