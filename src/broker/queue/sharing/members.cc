#include "broker/queue/sharing/members.h"

#include "broker/queue/steps/shown_waits.h"
#include "broker/replicas/partition_host.h"

#include <iterator>
#include <utility>

namespace kontiki::broker {

void Members::note_session(const ShareRequest& request) {
  if (request.session != ShareRequest::kNoSession)
    sessions_[{request.group, request.member}] = request.session;
}

void Members::end_session(const std::string& group, const std::string& member, std::int64_t session) {
  const auto newest = sessions_.find({group, member});
  if (newest != sessions_.end() && newest->second > session) return;
  if (newest != sessions_.end()) sessions_.erase(newest);
  // Behind the member's acknowledgements that wait. If it cannot be done, the locks will end.
  log_.defer([this, group, member](bool may) {
    if (may) locks_.give_up(group, member);
  });
}

void Members::leave_session(const std::string& group, const std::string& member, std::int64_t session) {
  const auto newest = sessions_.find({group, member});
  if (newest != sessions_.end() && newest->second == session) sessions_.erase(newest);
}

void Members::wait(const FetchWaiter& waiter, ShareRequest request, ShareClaim claim, ShareDone done) {
  Waiting waiting{std::move(request), std::move(claim), std::move(done)};
  if (!hand_out(waiting)) waiting_.insert_or_assign(waiter, std::move(waiting));
}

void Members::hand_out() {
  for (auto at = waiting_.begin(); at != waiting_.end();)
    at = hand_out(at->second) ? waiting_.erase(at) : std::next(at);
}

// ShareHost::serve() handles every other case, after the commit.
bool Members::hand_out(Waiting& waiting) {
  const ShareRequest& request = waiting.request;
  if (*waiting.claim) return true;
  const share::Window* window = log_.window(request.group);
  const Offset end = host_.partition().log_end_offset();
  if (log_.uncommitted().empty() || window == nullptr || window->end() >= end) return false;
  const auto session = sessions_.find({request.group, request.member});
  const bool is_gone = session == sessions_.end() || session->second != request.session;
  if (is_gone && request.session != ShareRequest::kNoSession) return true;
  ShareAnswer answer;
  auto change = acquirer_.acquire_uncommitted(request, answer);
  if (!change) return false;
  *waiting.claim = true;
  const bool is_own_take = request.session == ShareRequest::kNoSession && request.group == host_.name().topic;
  log_.settle(std::move(*change), [&host = host_, is_own_take, answer = std::move(answer),
                                   done = std::move(waiting.done)](kafka::ErrorCode error) mutable {
    if (error == kafka::ErrorCode::kNone && is_own_take) mark_taken_jobs(host.partition(), answer);
    done(error, std::move(answer));
  });
  return true;
}

}  // namespace kontiki::broker
