// Work queues under /queues, on top of kafka_client/taking/jobs.h. The gateway keeps nothing about a message that is taken, so any
// broker takes its receipt.
#include "base/log.h"
#include "base/printable.h"
#include "gateway/messages/handlers.h"
#include "gateway/messages/job_json.h"
#include "gateway/messages/step_routes.h"
#include "gateway/messages/verdicts.h"
#include "kafka_client/taking/jobs.h"
#include "kafka_client/taking/taken.h"
#include "model/worker_name.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <set>

namespace kontiki::gateway {
namespace {

using kafka_client::Verdict;

constexpr std::int32_t kTakeWaitMsMax = 30'000;
constexpr std::size_t kTakeBytes = 4u << 20;  // as they are stored
constexpr std::size_t kTakesInMemory = 32;    // in a smaller budget, a take gets less
constexpr std::size_t kTakePieceBytes = 128u << 10;
constexpr std::size_t kUsualJobBytes = 512;  // as JSON, without its value
constexpr std::size_t kQueuesOfTakeMax = 100;
constexpr std::int32_t kWeightMax = 1'000'000;

// ---- taking ---------------------------------------------------------------------------------------------

// "urgent,bulk", or with weights "urgent:3,bulk:1".
Outcome<std::vector<kafka_client::Wanted::Queue>> queues_in(std::string_view text) {
  std::vector<kafka_client::Wanted::Queue> queues;
  std::set<std::string> names;
  bool is_sound = true;
  for_each_part(text, ',', [&](std::string_view part) {
    const std::string name(part.substr(0, part.find(':')));
    std::int32_t weight = 0;
    if (name.size() < part.size()) {
      const char* end = part.data() + part.size();
      is_sound &= std::from_chars(part.data() + name.size() + 1, end, weight).ptr == end && weight > 0 &&
                  weight <= kWeightMax;
    }
    is_sound &= !name.empty() && names.insert(name).second;
    queues.push_back({{name, name}, weight});
  });
  if (is_sound && queues.size() <= kQueuesOfTakeMax) return queues;
  return refuse(
      Code::kBadRequest,
      fmt::format(
          "\"from\" names up to {} different queues, such as urgent,bulk. Each may have a weight from 1 to {}, "
          "such as urgent:3,bulk:1.",
          kQueuesOfTakeMax, kWeightMax));
}

std::size_t usual_json_bytes(const std::vector<kafka_client::Job>& jobs) {
  std::size_t bytes = 0;
  for (const kafka_client::Job& job : jobs)
    bytes += kUsualJobBytes + job.record.value.value_or("").size() * 5 / 4;
  return bytes;
}

// Sends a long list of messages piece by piece.
Task<Answer> hand_out(Call& call, kafka_client::Takers& takers, const kafka_client::QueueName& queue,
                      kafka_client::Taken& taken, std::string_view further_fields) {
  kafka_client::UnsentJobs unsent = takers.pass_on(call.client, taken);
  const std::int64_t patience_us = std::min(taken.lock_ms(), kTakeWaitMsMax) * kMillisecondUs;
  std::string text = R"({"messages":[)";
  const char* separator = "";
  const bool has_jobs = taken.has_more();
  AttachedSteps steps;
  while (taken.has_more()) {
    if (text.size() >= kTakePieceBytes) {
      if (!call.is_streaming()) call.begin_stream("application/json");
      const Task<> writing = call.write(Slice::copy_of(text), 0);
      text.clear();
      co_await writing;
      co_await call.services.loop.pause(0);  // other requests have their turn
    }
    if (taken.is_compressed()) co_await call.services.answers.wait_while_overdrawn(patience_us);
    const std::vector<kafka_client::Job> jobs = taken.unpack_next(call.services.answers.bytes_max());
    text.reserve(text.size() + usual_json_bytes(jobs));
    if (std::ranges::any_of(jobs, &kafka_client::Job::has_steps)) co_await steps.read(*call.client, jobs);
    for (const kafka_client::Job& job : jobs) {
      append_job_json(text.append(std::exchange(separator, ",")), job);
      if (job.has_steps) steps.attach(job, text);
    }
  }
  call.count_answer(text.size());
  if (taken.has_leftovers()) co_await taken.settle_leftovers(*call.client);
  text.append(R"(],"lock_ms":)").append(std::to_string(taken.lock_ms()));
  if (taken.keeps_results()) text.append(R"(,"keeps_results":true)");
  if (has_jobs && taken.keeps_steps()) text.append(R"(,"keeps_steps":true)");
  if (has_jobs && taken.allows_prefetch()) text.append(R"(,"allows_prefetch":true)");
  if (const std::string warning = takers.next_warning(*call.client, queue); !warning.empty()) {
    log(LogLevel::kWarning, "{}", printable(warning));
    text.append(R"(,"warning":)").append(json_text(json::value(warning)));
  }
  text.append(further_fields.empty() ? "" : ",").append(further_fields).append("}");
  call.exchange.when_delivered([handed = std::move(unsent)]() mutable { handed.sent(); });
  if (!call.is_streaming()) co_return Answer::of_text(std::move(text));
  const Task<> writing = call.write(Slice::copy_of(std::exchange(text, {}) + '\n'), 0);
  co_await writing;
  co_return Answer::no_content();
}

// Returns when the budget of answers has room for a take.
Task<kafka_client::Wanted> wanted_by(Call& call) {
  kafka_client::Wanted wanted;
  if (call.arguments.empty()) {
    const std::string from = co_await call.required("from");
    wanted.queues = co_await queues_in(from);
  } else {
    wanted.queues.push_back({{call.arguments[0], call.arguments[1]}});
  }
  const std::optional<std::string> worker = call.parameter("worker");
  if (worker && !is_worker_name(*worker))
    co_await refuse(Code::kBadRequest, fmt::format("\"worker\" must be {}.", kWorkerNameForm));
  wanted.worker = worker.value_or("");
  wanted.has_spare_try = co_await call.flag("spare");
  const std::int64_t jobs_max = co_await call.number("max", 1, 0, kReceiptsMax);
  const std::int64_t prefetch = co_await call.number("prefetch", 0, 0, kReceiptsMax);
  if (jobs_max + prefetch < 1 || jobs_max + prefetch > static_cast<std::int64_t>(kReceiptsMax))
    co_await refuse(
        Code::kBadRequest,
        fmt::format("\"max\" and \"prefetch\" must add up to a number from 1 to {}.", kReceiptsMax));
  const std::optional<std::int32_t> wait_ms = co_await duration_parameter(call, "wait", kTakeWaitMsMax);
  wanted.jobs_max = static_cast<std::int32_t>(jobs_max);
  wanted.prefetch = static_cast<std::int32_t>(prefetch);
  wanted.wait_ms = jobs_max == 0 ? 0 : wait_ms.value_or(0);
  wanted.lock_ms = co_await duration_parameter(call, "lock", kafka_client::kLockMsMax);
  wanted.bytes_max = std::min(kTakeBytes, call.services.answers.bytes_max() / kTakesInMemory);
  co_await call.hold_for_answer(kTakeBytes);
  call.count_answer(0);  // most of a take is waiting
  co_return wanted;
}

Task<Answer> take(Call& call, kafka_client::Takers& takers) {
  kafka_client::Wanted wanted = co_await wanted_by(call);
  const bool is_cut_short = call.cuts_wait(wanted.wait_ms);
  const Task<kafka_client::Taken> taking = takers.take_packed(call.client, wanted);
  kafka_client::Taken taken = co_await taking;
  if (is_cut_short && taken.is_empty()) co_await unexpected(call.too_many_waits());
  const Task<Answer> answering = hand_out(call, takers, wanted.queues.front().name, taken, "");
  co_return co_await answering;
}

// ---- settling -------------------------------------------------------------------------------------------

// It has the fields and the status of the Problem, if there is one.
Answer answer_with(const Call& call, const VerdictReport& report, const std::optional<Problem>& problem) {
  if (!problem) return Answer::of_text("{" + report.fields + "}");
  std::string text = json_text(call.problem_json(*problem));
  text.back() = ',';
  Answer answer = Answer::of_text(text + report.fields + "}");
  answer.response.status = static_cast<http::Status>(problem->status());
  answer.say_when_to_retry(*problem);
  return answer;
}

Outcome<> check_progress(const Call& call, const std::vector<Verdict>& verdicts) {
  const auto has_progress = [](const Verdict& one) { return one.progress.has_value(); };
  if (call.arguments[0] == call.arguments[1] || std::ranges::none_of(verdicts, has_progress)) return {};
  return refuse(Code::kBadRequest, "Only the own group of a queue has progress. Leave the field out.");
}

Task<Answer> settle_receipts(Call& call, kafka_client::Takers& takers, Verdict::Kind kind) {
  const std::vector<Verdict> verdicts = co_await verdicts_of(call, kind);
  co_await check_progress(call, verdicts);
  const kafka_client::QueueName queue{call.arguments[0], call.arguments[1]};
  const Task<kafka_client::Rulings> settling = takers.settle(call.client, queue, verdicts);
  const kafka_client::Rulings rulings = co_await settling;
  const VerdictReport report(call, verdicts, rulings);
  co_return answer_with(call, report, report.worst);
}

// Messages that are locked must reach the worker, so an answer with messages has the status 200.
Task<Answer> settle_and_take(Call& call, kafka_client::Takers& takers) {
  const std::vector<Verdict> verdicts = co_await named_verdicts_of(call);
  co_await check_progress(call, verdicts);
  kafka_client::Wanted wanted = co_await wanted_by(call);
  const bool is_cut_short = call.cuts_wait(wanted.wait_ms);
  const Task<kafka_client::Settled> settling =
      takers.settle_and_take(call.client, wanted.queues.front().name, verdicts, wanted);
  kafka_client::Settled settled = co_await settling;
  const VerdictReport report(call, verdicts, settled.rulings);
  if (!settled.taken) co_return answer_with(call, report, settled.taken.error());
  if (is_cut_short && verdicts.empty() && settled.taken->is_empty())
    co_return answer_with(call, report, call.too_many_waits());
  if (!settled.taken->has_more() && report.worst && report.worst->passes())
    co_return answer_with(call, report, report.worst);
  const Task<Answer> answering =
      hand_out(call, takers, wanted.queues.front().name, *settled.taken, report.fields);
  co_return co_await answering;
}

}  // namespace

void add_queue_routes(Routes& routes, kafka_client::Takers& takers) {
  const auto taking = [&takers](Call& call) { return take(call, takers); };
  routes.add(
      {"POST", "/queues/{}/{}/take", Effect::kMessages, "max prefetch wait lock worker spare", taking, true});
  routes.add(
      {"POST", "/queues/take", Effect::kMessages, "from max prefetch wait lock worker spare", taking, true});
  routes.add({"POST", "/queues/{}/{}/next", Effect::kMessages,
              "max prefetch wait lock worker spare accept release give_back reject extend reason",
              [&takers](Call& call) { return settle_and_take(call, takers); }, true, false, kVerdictFields});
  const auto add = [&](std::string_view path, std::string_view parameters, Verdict::Kind kind) {
    routes.add({"POST", path, Effect::kMessages, parameters,
                [&takers, kind](Call& call) { return settle_receipts(call, takers, kind); }});
  };
  add("/queues/{}/{}/accept", "receipt", Verdict::Kind::kAccept);
  add("/queues/{}/{}/release", "receipt wait reason", Verdict::Kind::kRelease);
  add("/queues/{}/{}/give-back", "receipt wait reason", Verdict::Kind::kGiveBack);
  add("/queues/{}/{}/reject", "receipt reason", Verdict::Kind::kReject);
  add("/queues/{}/{}/extend", "receipt lock", Verdict::Kind::kExtend);
}

}  // namespace kontiki::gateway
