// Work queues under /queues, on top of remote/jobs.h. The gateway keeps nothing about a message that is taken, so any
// broker takes its receipt.
#include "base/utf8.h"
#include "cli/units.h"
#include "gateway/messages/handlers.h"
#include "kafka/messages/settle_jobs.h"
#include "records/json_record.h"
#include "remote/jobs.h"
#include "remote/taken.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <memory>
#include <set>

namespace kontiki::gateway {
namespace {

using remote::Receipt;
using remote::Verdict;

constexpr std::int32_t kTakeWaitMsMax = 30'000;
constexpr std::size_t kTakeBytes = 4u << 20;  // as they are stored
constexpr std::size_t kTakesInMemory = 32;    // in a smaller budget, a take gets less
constexpr std::size_t kTakePieceBytes = 128u << 10;
constexpr std::size_t kReceiptsMax = 1000;
constexpr std::size_t kQueuesOfTakeMax = 100;
constexpr std::int32_t kWeightMax = 1'000'000;

Outcome<std::optional<std::int32_t>> duration_parameter(const Call& call, std::string_view name,
                                                        std::int32_t ms_max) {
  const auto text = call.parameter(name);
  if (!text) return std::nullopt;
  const auto ms = cli::parse_duration_ms(*text, 1000);
  if (ms && *ms >= 0 && *ms <= ms_max) return static_cast<std::int32_t>(*ms);
  return refuse(Code::kBadRequest,
                fmt::format("\"{}\" must be a duration of at most {}, such as 500ms or 20s.", name,
                            cli::duration_text(ms_max)));
}

// ---- taking ---------------------------------------------------------------------------------------------

// "urgent,bulk", or with weights "urgent:3,bulk:1".
Outcome<std::vector<remote::Wanted::Queue>> queues_in(std::string_view text) {
  std::vector<remote::Wanted::Queue> queues;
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

// Sends a long list of messages piece by piece, and returns the rest of the answer.
Task<std::string> hand_out(Call& call, remote::Taken& taken) {
  // A take that gives up costs its messages a delivery.
  const std::int64_t patience_us = std::min(taken.lock_ms(), kTakeWaitMsMax) * kMillisecondUs;
  std::string text = R"({"messages":[)";
  const char* separator = "";
  while (taken.has_more()) {
    if (text.size() >= kTakePieceBytes) {
      if (!call.is_streaming()) call.begin_stream("application/json");
      const Task<> writing = call.write(Slice::copy_of(std::exchange(text, {})), 0);
      co_await writing;
      co_await call.services.loop.pause(0);  // other requests have their turn
    }
    if (taken.is_compressed()) co_await call.services.answers.wait_while_overdrawn(patience_us);
    for (const remote::Job& job : taken.unpack_next(call.services.answers.bytes_max())) {
      json::object message = records::to_json(job.record);
      message["delivery_count"] = job.receipt.deliveries;
      message["receipt"] = job.receipt.text();
      text.append(std::exchange(separator, ",")).append(json_text(json::value(std::move(message))));
    }
  }
  call.count_answer(text.size());
  co_await taken.settle_leftovers(*call.client);
  text += fmt::format(R"(],"lock_ms":{}}})", taken.lock_ms());
  co_return text;
}

Task<Answer> take(Call& call, remote::Takers& takers) {
  remote::Wanted wanted;
  if (call.arguments.empty()) {
    const std::string from = co_await call.required("from");
    wanted.queues = co_await queues_in(from);
  } else {
    wanted.queues.push_back({{call.arguments[0], call.arguments[1]}});
  }
  const std::int64_t jobs_max = co_await call.number("max", 1, 1, kReceiptsMax);
  const std::optional<std::int32_t> wait_ms = co_await duration_parameter(call, "wait", kTakeWaitMsMax);
  wanted.jobs_max = static_cast<std::int32_t>(jobs_max);
  wanted.wait_ms = wait_ms.value_or(0);
  wanted.lock_ms = co_await duration_parameter(call, "lock", remote::kLockMsMax);
  wanted.bytes_max = std::min(kTakeBytes, call.services.answers.bytes_max() / kTakesInMemory);
  co_await call.hold_for_answer(kTakeBytes);
  call.count_answer(0);  // most of a take is waiting
  const Task<remote::Taken> taking = takers.take_packed(call.client, wanted);
  remote::Taken taken = co_await taking;
  std::string text = co_await hand_out(call, taken);
  if (!call.is_streaming()) co_return Answer::of_text(std::move(text));
  const Task<> writing = call.write(Slice::copy_of(std::exchange(text, {}) + '\n'), 0);
  co_await writing;
  co_return Answer::no_content();
}

// ---- settling -------------------------------------------------------------------------------------------

Task<std::vector<Verdict>> verdicts_of(Call& call, Verdict::Kind kind) {
  const bool has_reason = kind == Verdict::Kind::kRelease || kind == Verdict::Kind::kReject;
  const std::string_view known = has_reason ? "receipts reason" : "receipts";
  const json::value body = co_await call.json_body(known);
  std::string error;
  const JsonFields fields(body, error);
  json::array texts = fields.has("receipts") ? fields.array("receipts") : json::array();
  if (const auto text = call.parameter("receipt")) texts.emplace_back(*text);
  std::string reason =
      fields.has("reason") ? std::string(fields.text("reason")) : call.parameter("reason").value_or("");
  // A letter's reason has 200 bytes. A longer text, such as a stack trace, also becomes its output.
  constexpr std::size_t kShortReasonBytes = 200;
  const std::string output =
      reason.size() > kShortReasonBytes ? short_text(reason, kafka::SettleJobsRequest::kOutputBytesMax) : "";
  reason.resize(std::min(reason.size(), kafka::SettleJobsRequest::kReasonBytesMax));
  co_await check_body(error);
  if (texts.empty() || texts.size() > kReceiptsMax)
    co_await refuse(Code::kBadRequest,
                    "Give ?receipt=, or a body {\"receipts\":[...]} with up to 1000 of them.");
  const std::string_view time = kind == Verdict::Kind::kExtend ? "lock" : "wait";
  const std::optional<std::int32_t> ms = co_await duration_parameter(call, time, remote::kLockMsMax);
  std::set<Receipt> receipts;
  for (const json::value& text : texts) {
    const auto receipt = text.is_string() ? Receipt::parse(text.get_string()) : std::nullopt;
    if (!receipt)
      co_await refuse(Code::kBadRequest,
                      fmt::format("{} is no receipt of a take.", json_text(text).substr(0, 100)));
    if (receipt->is_of_session && !reason.empty())
      co_await refuse(Code::kBadRequest,
                      "This message was taken before all brokers were upgraded, so give no reason.");
    receipts.insert(*receipt);
  }
  std::vector<Verdict> verdicts;
  for (const Receipt& receipt : receipts) verdicts.push_back({receipt, kind, ms, reason, output});
  co_return verdicts;
}

Task<Answer> settle_receipts(Call& call, Verdict::Kind kind) {
  const std::vector<Verdict> verdicts = co_await verdicts_of(call, kind);
  const remote::QueueName queue{call.arguments[0], call.arguments[1]};
  const auto rulings = co_await remote::settle(*call.client, queue, verdicts);
  json::array failed, problems;
  std::optional<Problem> worst;  // a worker should repeat the request if that can help any receipt
  for (std::size_t i = 0; i < verdicts.size(); ++i) {
    const Outcome<> outcome = rulings[i] ? remote::check(*rulings[i]) : unexpected(rulings[i].error());
    if (outcome) continue;
    if (!worst || (outcome.error().passes() && !worst->passes())) worst = outcome.error();
    failed.emplace_back(verdicts[i].receipt.text());
    problems.emplace_back(problem_json(outcome.error()));
  }
  json::object report = worst ? problem_json(*worst) : json::object();
  report["done"] = verdicts.size() - failed.size();
  report["failed"] = std::move(failed);
  if (worst) report["problems"] = std::move(problems);
  co_return Answer(report, worst ? static_cast<http::Status>(worst->status()) : http::Status::kOk);
}

}  // namespace

void add_queue_routes(Routes& routes, Services& services) {
  const auto taking = [takers = std::make_shared<remote::Takers>(services.loop)](Call& call) {
    return take(call, *takers);
  };
  routes.add({"POST", "/queues/{}/{}/take", Effect::kMessages, "max wait lock", taking, true});
  routes.add({"POST", "/queues/take", Effect::kMessages, "from max wait lock", taking, true});
  const auto add = [&](std::string_view path, std::string_view parameters, Verdict::Kind kind) {
    routes.add({"POST", path, Effect::kMessages, parameters,
                [kind](Call& call) { return settle_receipts(call, kind); }});
  };
  add("/queues/{}/{}/accept", "receipt", Verdict::Kind::kAccept);
  add("/queues/{}/{}/release", "receipt wait reason", Verdict::Kind::kRelease);
  add("/queues/{}/{}/give-back", "receipt wait", Verdict::Kind::kGiveBack);
  add("/queues/{}/{}/reject", "receipt reason", Verdict::Kind::kReject);
  add("/queues/{}/{}/extend", "receipt lock", Verdict::Kind::kExtend);
}

}  // namespace kontiki::gateway
