// ShareSessions: takes and settles the jobs of one ShareMember with Kafka's requests, for a cluster that lacks those of
// jobs.h. It keeps a share session with each leader. Such a cluster knows no reasons, no lock time of a take, and no release
// that costs no try. The Client and the ShareMember outlive it.
#pragma once

#include "kafka/messages/share_fetch.h"
#include "remote/jobs.h"
#include "remote/share_member.h"

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <vector>

namespace kontiki::remote {

class ShareSessions {
 public:
  ShareSessions(Client& client, const ShareMember& member) : client_(client), member_(member) {}

  // Asks the leaders in turn until one has jobs. Returns none after a short wait.
  Task<Jobs> take(std::int32_t jobs_max);
  // The verdicts are of one take, in the order of its jobs. Those of one partition share their outcome.
  Task<std::vector<Outcome<Ruling>>> settle(const std::vector<Verdict>& verdicts);
  // The leaders release the jobs that are not settled.
  Task<> close();

 private:
  struct Session {
    explicit Session(const Loop& loop) : freed(loop) {}
    std::unique_ptr<Link> link;  // a leader ends a session with its connection
    std::int32_t epoch = 0;      // 0: not open
    Uuid topic_id;
    std::set<std::int32_t> known;  // the partitions in the leader's copy of the session
    bool had_jobs = true;          // in its latest answer
    std::size_t users = 0;         // the epoch allows one request at a time
    Signal freed;
  };

  Session& session_at(std::int32_t node);
  template <class Request>
  Task<ResponseTo<Request>> send(std::int32_t node, Request request, std::int32_t wait_ms);
  Task<kafka::ShareFetchResponse> fetch(std::int32_t node, std::set<std::int32_t> partitions,
                                        std::int32_t jobs_max, std::int32_t wait_ms);
  Task<> finish_gaps(std::int32_t node, const kafka::ShareFetchResponse& answer, const Jobs& taken);
  Task<Ruling> acknowledge(std::vector<Verdict> verdicts);
  Outcome<Jobs> jobs_in(const kafka::ShareFetchResponse& answer) const;
  // Runs `request` to its end even if the caller is cancelled, since a cancelled call would close the connection.
  template <class T>
  Task<T> shielded(Task<T> request);

  Client& client_;
  const ShareMember& member_;
  std::map<std::int32_t, Session> sessions_;  // by broker
  std::int32_t asked_last_ = -1;
  std::list<Task<>> requests_;  // each ends with its answer, or when that is late
};

}  // namespace kontiki::remote
