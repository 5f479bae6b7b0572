#include "multiraft/peers/joined_messages.h"

#include "multiraft/log_reader.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kontiki::multiraft {
namespace {

constexpr std::ptrdiff_t kJoinDistanceMax = 32;  // messages of other logs that are passed
constexpr std::size_t kJoinedEntriesMax = 128;
constexpr std::size_t kJoinedBytesMax = 256u << 10;

bool has_plain_entries(const raft::AppendRequest& request) {
  return request.runs.size() == 1 && request.configurations.empty() && request.settles == 0;
}

bool join_appends(RaftMessage& earlier, RaftMessage& later) {
  auto* first = std::get_if<raft::AppendRequest>(&earlier.message.body);
  const auto* second = std::get_if<raft::AppendRequest>(&later.message.body);
  if (first == nullptr || second == nullptr || !has_plain_entries(*first) || !has_plain_entries(*second))
    return false;
  if (second->prev_index != first->prev_index + first->count) return false;
  if (second->runs.back().term != first->runs.back().term) return false;
  if (first->count + second->count > kJoinedEntriesMax) return false;
  if (payload_bytes(earlier.entries) + payload_bytes(later.entries) > kJoinedBytesMax) return false;
  first->count += second->count;
  first->runs.back().last = second->runs.back().last;
  first->commit = second->commit;
  first->round = second->round;
  std::ranges::move(later.entries, std::back_inserter(earlier.entries));
  return true;
}

// The later acceptance says all that the earlier one says.
bool join_replies(RaftMessage& earlier, const RaftMessage& later) {
  auto* first = std::get_if<raft::AppendReply>(&earlier.message.body);
  const auto* second = std::get_if<raft::AppendReply>(&later.message.body);
  if (first == nullptr || second == nullptr || !first->accepted || !second->accepted) return false;
  if (second->doubt != first->doubt || second->match < first->match || second->round < first->round)
    return false;
  *first = *second;
  return true;
}

}  // namespace

void add_or_join(std::vector<RaftMessage>& waiting, RaftMessage message) {
  const auto end = waiting.rbegin() + std::min(std::ssize(waiting), kJoinDistanceMax);
  const auto earlier = std::ranges::find(waiting.rbegin(), end, message.log_id, &RaftMessage::log_id);
  const bool is_alike = earlier != end && earlier->message.term == message.message.term &&
                        earlier->message.to == message.message.to;
  if (is_alike && (join_appends(*earlier, message) || join_replies(*earlier, message))) return;
  waiting.push_back(std::move(message));
}

}  // namespace kontiki::multiraft
