// ShareSessions: the JobProtocol of one ShareMember, with Kafka's requests, for a cluster that lacks our own.
// It keeps a share session with each leader. Such a cluster knows no reasons, no lock time of a take, and no release
// that costs no try. The Client and the ShareMember outlive it.
#pragma once

#include "kafka/messages/share_fetch.h"
#include "kafka_client/taking/job_protocol.h"
#include "kafka_client/taking/share_member.h"

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <vector>

namespace kontiki::kafka_client {

class ShareSessions final : public JobProtocol {
 public:
  ShareSessions(Client& client, const ShareMember& member) : client_(client), member_(member) {}

  // It takes only from the partitions that are assigned to the member.
  Task<Answer> take(Client& client, std::int32_t leader, const Wanted& wanted, const Receipt& take,
                    kafka::TakeJobsRequest request) override;
  // The verdicts of one partition share their outcome.
  Task<> settle(Client& client, std::int32_t leader, const Verdicts& verdicts) override;
  // The leaders release the jobs that are not settled.
  Task<> close() override;

 private:
  struct Session {
    explicit Session(const Loop& loop) : freed(loop) {}
    std::unique_ptr<Link> link;  // a leader ends a session with its connection
    std::int32_t epoch = 0;      // 0: not open
    Uuid topic_id;
    std::set<std::int32_t> known;  // the partitions in the leader's copy of the session
    std::size_t users = 0;         // the epoch allows one request at a time
    Signal freed;
  };

  Session& session_at(std::int32_t node);
  template <class Request>
  Task<ResponseTo<Request>> send(std::int32_t node, Request request, std::int32_t wait_ms);
  Task<kafka::ShareFetchResponse> fetch(std::int32_t node, std::set<std::int32_t> partitions,
                                        std::int32_t jobs_max, std::int32_t wait_ms);
  Task<Ruling> acknowledge(std::int32_t leader, std::vector<Verdict> verdicts);
  // Runs `request` to its end even if the caller is cancelled, since a cancelled call would close the connection.
  template <class T>
  Task<T> shielded(Task<T> request);

  Client& client_;
  const ShareMember& member_;
  std::map<std::int32_t, Session> sessions_;  // by broker
  std::list<Task<>> requests_;                // each ends with its answer, or when that is late
};

}  // namespace kontiki::kafka_client
