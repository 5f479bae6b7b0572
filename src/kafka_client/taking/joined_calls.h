// JoinedCalls: lets concurrent calls of one client and queue share a request, and with it their raft entries and their flush.
// A call brings a few verdicts, takes one job, or does both. Owned by Takers, and used on its thread.
//
// A call goes alone while no other of its kind is under way. Otherwise it waits with those that come meanwhile, until a
// request ends, and a millisecond at most. Every call has arrived before its request leaves, so the leader checks its rights.
// The takes of one request are one member of the group.
//
// Bounded by the calls under way.
#pragma once

#include "kafka_client/taking/wanted.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

struct JobCall {
  const QueueName& queue;  // of the verdicts
  const std::vector<Verdict>& verdicts;
  const Wanted* wanted = nullptr;  // null: it takes nothing
  std::int64_t deadline_us = 0;    // a take that goes alone waits at the leader until then (front_takes.h)
};

class JoinedCalls {
 public:
  static constexpr std::size_t kCallsMax = 64;     // of one request
  static constexpr std::size_t kVerdictsMax = 10;  // a call with more goes alone

  // `send` makes one round of requests for a call, which may stand for several.
  using Send = std::function<Task<Settled>(const ClientRef&, const JobCall&)>;
  JoinedCalls(const Loop& loop, Send send) : loop_(loop), send_(std::move(send)) {}

  // The result is that of `send`. `call` outlives the Task.
  Task<Settled> run(ClientRef client, const JobCall& call);

 private:
  // The verdicts of one partition share a request, so a partition without a leader delays no others.
  struct Kind {
    const Client* client = nullptr;
    std::int32_t partition = -1;  // -1: no verdicts
    bool takes = false;
    std::int32_t lock_ms = -1;
    std::size_t bytes_max = 0;
    QueueName queue = {};
    std::string worker = {};
    bool has_spare_try = false;
    friend auto operator<=>(const Kind&, const Kind&) = default;
  };
  struct Line;
  struct Member;
  struct Party;
  class UnderWay;

  static std::optional<Kind> kind_of(const Client& client, const JobCall& call);
  std::shared_ptr<Line> line_of(Kind kind);
  std::shared_ptr<Party> party_in(const std::shared_ptr<Line>& line, const ClientRef& client);
  Task<> serve(Party& party);

  const Loop& loop_;
  const Send send_;
  std::map<Kind, std::weak_ptr<Line>> lines_;  // a Line removes its entry
};

}  // namespace kontiki::kafka_client
