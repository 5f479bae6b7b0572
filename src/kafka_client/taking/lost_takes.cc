#include "kafka_client/taking/lost_takes.h"

#include "base/log.h"
#include "base/printable.h"
#include "kafka_client/taking/settle.h"

#include <algorithm>

namespace kontiki::kafka_client {
namespace {

// The takes of a lost leader fail together, and share their request.
constexpr std::int64_t kLostTogetherUs = 5 * kMillisecondUs;

void note_left_locked(const QueueName& queue, std::string_view why) {
  log(LogLevel::kInfo, "A take without an answer may leave jobs of '{}' locked until their locks end. {}",
      printable(queue.topic), printable(why));
}

}  // namespace

LostTakes::Open::Open(LostTakes& owner, ClientRef client, QueueName queue, Receipt take,
                      std::vector<std::int32_t> partitions)
    : owner_(owner),
      client_(std::move(client)),
      queue_(std::move(queue)),
      take_(std::move(take)),
      unanswered_(std::move(partitions)) {}

LostTakes::Open::~Open() {
  if (unanswered_.empty()) return;
  std::vector<Receipt> receipts;
  receipts.reserve(unanswered_.size());
  for (const std::int32_t partition : unanswered_)
    receipts.push_back(take_.for_job(partition, kafka::SettleJobsRequest::kWholeTake, 0));
  owner_.add(client_, queue_, std::move(receipts));
}

UnsentJobs LostTakes::pass_on(ClientRef client, const Taken& taken) {
  Taken::Locked locked = taken.locked();
  if (locked.jobs.empty()) return {};
  unsent_.try_emplace(++last_unsent_, std::move(client), std::move(locked));
  return {self_, last_unsent_};
}

// Each job is named, since joined takes share their member.
void UnsentJobs::end(bool is_sent) {
  const auto owner = std::exchange(owner_, {}).lock();
  if (owner == nullptr) return;
  const auto unsent = (*owner)->unsent_.extract(number_);
  if (is_sent) return;
  const auto& [client, locked] = unsent.mapped();
  std::vector<Receipt> receipts;
  receipts.reserve(locked.jobs.size());
  for (const Taken::Locked::One& job : locked.jobs)
    receipts.push_back(locked.take.for_job(job.partition, job.offset, job.deliveries));
  (*owner)->add(client, *locked.queue, std::move(receipts));
}

// A leader that hands over gives this error also for a take that the next leader commits.
void LostTakes::Open::answered(const kafka::TakeJobsResponse& response) {
  unanswered_.clear();
  for (const auto& partition : response.partitions)
    if (partition.error_code == kafka::ErrorCode::kNotLeaderOrFollower)
      unanswered_.push_back(partition.partition_index);
}

void LostTakes::add(const ClientRef& client, const QueueName& queue, std::vector<Receipt> receipts) {
  if (waiting_ >= kWaitingMax) return;
  std::erase_if(queues_, [](const auto& one) { return one.second.giving_back.is_done(); });
  const auto [at, is_new] = queues_.try_emplace({client.get(), queue});
  for (Receipt& receipt : receipts)
    at->second.verdicts.push_back(
        {.receipt = std::move(receipt), .kind = Verdict::Kind::kGiveBack, .keeps_place = true});
  waiting_ += receipts.size();
  if (waiting_ >= kWaitingMax) note_left_locked(queue, "Too many such takes wait for a leader.");
  if (is_new) at->second.giving_back = give_back(client, queue, at->second.verdicts);
}

Task<> LostTakes::give_back(ClientRef client, QueueName queue, std::deque<Verdict>& verdicts) {
  const ClientRef kept = std::move(client);  // a parameter would last as long as the Task
  auto round = [&] { return ask_once(*kept, queue, verdicts); };
  while (!verdicts.empty()) {
    co_await kept->loop().pause(kLostTogetherUs);
    const Task<> asking = kept->insist(round, kLockMsMax * kMillisecondUs);
    const Outcome<> asked = co_await attempt(asking);
    if (asked) continue;
    note_left_locked(queue, asked.error().message);
    waiting_ -= verdicts.size();
    verdicts.clear();
  }
}

// Fails with the Problem of a verdict that stays for the next round.
Task<> LostTakes::ask_once(Client& client, const QueueName& queue, std::deque<Verdict>& verdicts) {
  const std::ptrdiff_t count = std::min<std::ptrdiff_t>(std::ssize(verdicts), kJobsAtOnceMax);
  const std::vector<Verdict> sent(verdicts.begin(), verdicts.begin() + count);
  const Task<Rulings> settling = settle(client, queue, sent, nullptr, 0);
  const Rulings rulings = co_await settling;
  verdicts.erase(verdicts.begin(), verdicts.begin() + count);
  Outcome<> rest;
  bool is_noted = false;
  for (std::size_t i = 0; i < sent.size(); ++i) {
    if (!rulings[i] && rulings[i].error().passes()) {
      verdicts.push_back(sent[i]);
      rest = unexpected(rulings[i].error());
      continue;
    }
    --waiting_;
    if (!rulings[i] && !std::exchange(is_noted, true)) note_left_locked(queue, rulings[i].error().message);
  }
  co_await std::move(rest);
}

}  // namespace kontiki::kafka_client
