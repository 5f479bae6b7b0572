#include "kafka_client/taking/job_source.h"

#include "base/log.h"
#include "base/printable.h"
#include "kafka_client/taking/share_sessions.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::int64_t kSourceWaitMs = 250;
constexpr std::int64_t kClosingUs = 2 * kSecondUs;
constexpr std::int64_t kAttemptPauseUs = 100 * kMillisecondUs;
constexpr std::size_t kAttemptsAtOnceMax = 8;

}  // namespace

JobSource::JobSource(ClientRef client, Wanted wanted, OutageReport report)
    : client_(std::move(client)),
      wanted_(std::move(wanted)),
      report_(std::move(report)),
      takers_(client_->loop()) {
  wanted_.wait_ms = kSourceWaitMs;
  wanted_.tether = new_tether(client_);
  wanted_.protocol = &own_requests();
}

Task<> JobSource::open(bool takes_by_session) {
  auto step = [this] { return client_->is_kontiki(); };
  bool is_served = false;
  if (!takes_by_session) is_served = co_await client_->insist(step);
  if (!is_served && (wanted_.queues.size() > 1 || wanted_.lock_ms))
    co_await refuse(
        Code::kTurnedOff,
        "Kafka's share sessions allow one queue and no choice of the lock. Name one queue, and no lock time.");
  for (const Wanted::Queue& queue : wanted_.queues)
    co_await members_.emplace_back(*client_, queue.name, member_of(*wanted_.tether)).join();
  if (is_served) co_return;
  sessions_ = std::make_unique<ShareSessions>(*client_, members_.front());
  wanted_.protocol = sessions_.get();
}

Task<> JobSource::leave() {
  // Sessions and members also expire, so their failures do not matter.
  std::vector<Task<>> leaving;
  leaving.push_back(wanted_.protocol->close());
  for (ShareMember& member : members_) leaving.push_back(member.leave());
  for (const Task<>& one : leaving) (void)co_await attempt(one);
}

Task<> JobSource::close() {
  wanted_.tether = nullptr;
  Signal left(client_->loop());
  Task<> leaving = leave();
  leaving.when_done([&left] { left.notify(); });
  if (!leaving.is_done()) co_await left.wait_until(client_->loop().now_us() + kClosingUs);
}

Task<Jobs> JobSource::take(std::int32_t jobs_max) {
  for (const ShareMember& member : members_) co_await member.state();
  wanted_.jobs_max = jobs_max;
  const Task<Jobs> taking = takers_.take(client_, wanted_);
  auto taken = co_await attempt(taking);
  if (!taken) client_->forget_topics();
  co_return co_await std::move(taken);
}

bool JobSource::settles_and_takes() const {
  return sessions_ == nullptr &&
         std::ranges::all_of(members_, [](const ShareMember& member) { return member.state().has_value(); });
}

Task<JobSource::Next> JobSource::settle_and_take(std::size_t queue, std::vector<Verdict> verdicts,
                                                 std::int32_t jobs_max) {
  Wanted wanted = wanted_;
  wanted.jobs_max = jobs_max;
  wanted.wait_ms = 0;
  const Task<Settled> settling =
      takers_.settle_and_take(client_, wanted.queues[queue].name, verdicts, wanted);
  Settled settled = co_await settling;
  Next next;
  next.rulings = std::move(settled.rulings);
  if (!settled.taken) co_return next;  // the next take() meets the Problem
  const Task<Jobs> unpacking = unpack_jobs(*client_, std::move(*settled.taken));
  Outcome<Jobs> jobs = co_await attempt(unpacking);
  if (jobs)
    next.jobs = std::move(*jobs);
  else
    log(LogLevel::kWarning, "{}", printable(jobs.error().message));
  co_return next;
}

Task<std::vector<Outcome<Ruling>>> JobSource::settle(std::size_t queue, std::vector<Verdict> verdicts,
                                                     std::int64_t patience_us) {
  const Loop& loop = client_->loop();
  std::vector<std::optional<Outcome<Ruling>>> known(verdicts.size());
  Signal ended(loop);
  std::list<Task<Rulings>> attempts;
  std::int64_t next_us = 0;
  std::int64_t report_us = report_ ? loop.now_us() + kQuietOutageUs : INT64_MAX;
  while (!std::ranges::all_of(known, [](const auto& one) { return one.has_value(); })) {
    const auto done = std::ranges::find_if(attempts, [](const auto& one) { return one.is_done(); });
    if (done != attempts.end()) {
      const auto outcome = co_await attempt(*done);
      attempts.erase(done);
      for (std::size_t i = 0; i < known.size(); ++i) {
        const Outcome<Ruling> one = outcome ? (*outcome)[i] : Outcome<Ruling>(unexpected(outcome.error()));
        if (!known[i] && (one || !is_worth_waiting(one.error()))) known[i] = one;
        if (known[i] || loop.now_us() < report_us) continue;
        report_us = INT64_MAX;
        report_(one.error());
      }
      next_us = std::min(next_us, loop.now_us() + kAttemptPauseUs);
    } else if (loop.now_us() < next_us) {
      co_await ended.wait_until(next_us);
    } else {
      if (next_us != 0) client_->forget_topics();
      if (!attempts.empty()) client_->close_idle_links();  // they may lead to the broker that hangs
      next_us = loop.now_us() + patience_us;
      if (attempts.size() == kAttemptsAtOnceMax) continue;
      // Only an attempt that ends tells the cause of an outage.
      attempts.push_back(kafka_client::settle(*client_, wanted_.queues[queue].name, verdicts,
                                              wanted_.protocol, kQuietOutageUs));
      attempts.back().when_done([&ended] { ended.notify(); });
    }
  }
  Rulings rulings;
  for (auto& one : known)
    if (one) rulings.push_back(std::move(*one));
  co_return rulings;
}

}  // namespace kontiki::kafka_client
