#include "kafka_client/taking/joined_calls.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kontiki::kafka_client {
namespace {

// A few calls gain little from each other, and a distant leader would make them wait long.
constexpr std::int64_t kGatheringUsPerCall = 100;  // that is under way
constexpr std::int64_t kGatheringUsMax = kMillisecondUs;
constexpr std::size_t kJoinedResultBytesMax = 4096;  // so that a joined request stays small

bool has_denial(const Settled& settled) {
  const auto is_denied = [](const auto& outcome) {
    return !outcome && outcome.error().code == Code::kForbidden;
  };
  return is_denied(settled.taken) || std::ranges::any_of(settled.rulings, is_denied);
}

}  // namespace

// The calls of one kind. They own it together.
struct JoinedCalls::Line {
  using Place = std::map<Kind, std::weak_ptr<Line>>::iterator;
  Line(JoinedCalls& its_owner, Place its_place) : owner(its_owner), place(its_place), ended(owner.loop_) {}
  ~Line() { owner.lines_.erase(place); }
  Line(const Line&) = delete;
  Line& operator=(const Line&) = delete;

  JoinedCalls& owner;
  const Place place;
  Signal ended;               // a request has
  std::size_t under_way = 0;  // calls
  std::weak_ptr<Party> gathering;
};

class JoinedCalls::UnderWay {
 public:
  UnderWay(Line& line, std::size_t calls) : line_(line), calls_(calls) { line_.under_way += calls_; }
  ~UnderWay() {
    line_.under_way -= calls_;
    line_.ended.notify();
  }
  UnderWay(const UnderWay&) = delete;
  UnderWay& operator=(const UnderWay&) = delete;

 private:
  Line& line_;
  const std::size_t calls_;
};

// The calls of one request. They own it together, so the request is cancelled with the last of them.
struct JoinedCalls::Party {
  Party(ClientRef its_client, std::shared_ptr<Line> its_line)
      : client(std::move(its_client)), line(std::move(its_line)) {}
  void deal(Settled settled);

  const ClientRef client;
  const std::shared_ptr<Line> line;
  std::vector<Member*> members;   // those that are not cancelled
  std::vector<Verdict> verdicts;  // also of cancelled calls
  Task<> serving;
};

struct JoinedCalls::Member {
  Member(std::shared_ptr<Party> its_party, const JobCall& its_call, Setter<bool> its_wake)
      : party(std::move(its_party)),
        call(its_call),
        first_verdict(party->verdicts.size()),
        wake(std::move(its_wake)) {
    party->members.push_back(this);
    std::ranges::copy(call.verdicts, std::back_inserter(party->verdicts));
  }
  ~Member() { std::erase(party->members, this); }
  Member(const Member&) = delete;
  Member& operator=(const Member&) = delete;

  const std::shared_ptr<Party> party;
  const JobCall& call;
  const std::size_t first_verdict;
  const Setter<bool> wake;
  std::optional<Settled> result;  // none: it goes alone
  bool is_passed_over = false;    // others have got jobs, and there may be more
};

// The audit log has a line for each denied request, so all calls but one are denied by themselves.
void JoinedCalls::Party::deal(Settled settled) {
  const std::size_t served = has_denial(settled) ? 1 : members.size();
  const bool has_jobs = settled.taken && settled.taken->has_more();
  for (std::size_t i = 0; i < served; ++i) {
    Member& member = *members[i];
    const auto first = settled.rulings.begin() + static_cast<std::ptrdiff_t>(member.first_verdict);
    Settled& result = member.result.emplace();
    result.rulings.assign(first, first + std::ssize(member.call.verdicts));
    if (!settled.taken) {
      result.taken = unexpected(settled.taken.error());
      continue;
    }
    member.is_passed_over = has_jobs && !settled.taken->has_more();
    result.taken = settled.taken->split_off(i + 1 == served);
  }
  for (const Member* member : members) member->wake(true);
}

std::optional<JoinedCalls::Kind> JoinedCalls::kind_of(const Client& client, const JobCall& call) {
  Kind kind{.client = &client, .takes = call.wanted != nullptr, .queue = call.queue};
  if (const Wanted* wanted = call.wanted) {
    if (wanted->jobs_max != 1 || wanted->prefetch != 0 || wanted->queues.size() != 1 ||
        wanted->queues.front().name != call.queue || wanted->tether != nullptr || wanted->protocol != nullptr)
      return std::nullopt;
    kind.lock_ms = wanted->lock_ms.value_or(-1);
    kind.bytes_max = wanted->bytes_max;
    kind.worker = wanted->worker;
    kind.has_spare_try = wanted->has_spare_try;
  }
  if (call.verdicts.empty()) return kind;
  kind.partition = call.verdicts.front().receipt.partition;
  const auto fits = [&](const Verdict& one) {
    return one.receipt.partition == kind.partition && !one.receipt.is_of_session &&
           (!one.result || one.result->size() <= kJoinedResultBytesMax);
  };
  if (call.verdicts.size() > kVerdictsMax || !std::ranges::all_of(call.verdicts, fits)) return std::nullopt;
  return kind;
}

std::shared_ptr<JoinedCalls::Line> JoinedCalls::line_of(Kind kind) {
  const auto [place, is_new] = lines_.try_emplace(std::move(kind));
  if (!is_new) return place->second.lock();
  auto line = std::make_shared<Line>(*this, place);
  place->second = line;
  return line;
}

std::shared_ptr<JoinedCalls::Party> JoinedCalls::party_in(const std::shared_ptr<Line>& line,
                                                          const ClientRef& client) {
  std::shared_ptr<Party> party = line->gathering.lock();
  if (party != nullptr && party->members.size() < kCallsMax &&
      party->verdicts.size() < kCallsMax * kVerdictsMax)
    return party;
  party = std::make_shared<Party>(client, line);
  line->gathering = party;
  party->serving = serve(*party);
  return party;
}

Task<> JoinedCalls::serve(Party& party) {
  Line& line = *party.line;
  const std::int64_t wait_us = static_cast<std::int64_t>(line.under_way) * kGatheringUsPerCall;
  co_await line.ended.wait_until(loop_.now_us() + std::min(wait_us, kGatheringUsMax));
  if (line.gathering.lock().get() == &party) line.gathering.reset();
  const Member& first = *party.members.front();
  if (party.members.size() == 1 && party.verdicts.size() == first.call.verdicts.size())
    co_return first.wake(true);

  // Each call gets one job. So a job that has often failed comes alone anyway, and so does the job of a key.
  const Kind& kind = line.place->first;
  Wanted wanted;
  wanted.queues.emplace_back().name = kind.queue;
  wanted.jobs_max = static_cast<std::int32_t>(party.members.size());
  wanted.bytes_max = kind.bytes_max;
  wanted.worker = kind.worker;
  wanted.has_spare_try = kind.has_spare_try;
  if (kind.lock_ms >= 0) wanted.lock_ms = kind.lock_ms;
  wanted.isolates_suspects = false;
  const JobCall call{kind.queue, party.verdicts, kind.takes ? &wanted : nullptr};
  const UnderWay counted(line, party.members.size());
  const Task<Settled> sending = send_(party.client, call);
  Outcome<Settled> settled = co_await attempt(sending);
  if (settled) co_return party.deal(std::move(*settled));
  for (const Member* member : party.members) member->wake(true);
}

Task<Settled> JoinedCalls::run(ClientRef client, const JobCall& call) {
  std::optional<Kind> kind = kind_of(*client, call);
  if (!kind) co_return co_await send_(client, call);
  const std::shared_ptr<Line> line = line_of(std::move(*kind));
  while (line->under_way > 0 || !line->gathering.expired()) {
    Future<bool> woken(loop_.executor);
    Member member(party_in(line, client), call, woken.setter());
    const Task<bool> waiting = wait_for(std::move(woken));
    co_await waiting;
    if (!member.result) break;
    // The caller of a take with verdicts takes again by itself.
    if (!member.is_passed_over || !call.verdicts.empty()) co_return std::move(*member.result);
  }
  const UnderWay counted(*line, 1);
  const Task<Settled> sending = send_(client, call);
  co_return co_await sending;
}

}  // namespace kontiki::kafka_client
