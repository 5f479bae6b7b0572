#include "gateway/messages/verdicts.h"

#include "base/utf8.h"
#include "cli/units.h"
#include "kafka/messages/settle_jobs.h"
#include "kafka_client/jobs/traces.h"
#include "kafka_client/steps/delivery.h"
#include "kafka_client/steps/step_json.h"
#include "model/job_option_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace kontiki::gateway {
namespace {

using kafka_client::Receipt;
using kafka_client::Verdict;

struct VerdictName {
  std::string_view name;
  Verdict::Kind kind;
  std::string_view time;  // the name of its duration, if it has one
};
constexpr std::array<VerdictName, 5> kVerdictNames{{{"accept", Verdict::Kind::kAccept, ""},
                                                    {"release", Verdict::Kind::kRelease, "wait"},
                                                    {"give_back", Verdict::Kind::kGiveBack, "wait"},
                                                    {"reject", Verdict::Kind::kReject, ""},
                                                    {"extend", Verdict::Kind::kExtend, "lock"}}};

bool takes_reason(Verdict::Kind kind) {
  return kind == Verdict::Kind::kRelease || kind == Verdict::Kind::kReject ||
         kind == Verdict::Kind::kGiveBack;
}

std::int64_t time_ms_max(Verdict::Kind kind) {
  return kind == Verdict::Kind::kExtend ? kafka_client::kLockMsMax : kafka::SettleJobsRequest::kWaitMsMax;
}

Outcome<std::int64_t> duration_in(std::string_view name, std::string_view text, std::int64_t ms_max) {
  const auto ms = cli::parse_duration_ms(text, 1000);
  if (ms && *ms >= 0 && *ms <= ms_max) return *ms;
  return refuse(Code::kBadRequest,
                fmt::format("\"{}\" must be a duration of at most {}, such as 500ms or 20s.", name,
                            cli::duration_text(ms_max)));
}

// A letter's reason is one line of 200 bytes. A longer text, such as a stack trace, also becomes its output.
void set_reason(Verdict& verdict, std::string_view reason) {
  const std::string trace = kafka_client::short_trace(reason, kafka::SettleJobsRequest::kLongOutputBytesMax);
  const std::string_view with_end = reason.contains('\n') ? std::string_view(trace) : reason;
  verdict.reason = kafka_client::short_error_line(kafka_client::error_line_of_reason(with_end));
  verdict.output = trace.size() > kErrorLineBytesMax || trace != verdict.reason ? trace : std::string();
}

bool has_entry_field(const VerdictName& named, std::string_view name) {
  if (name == "reason") return takes_reason(named.kind);
  if (name == "result" || name == "result_error") return named.kind == Verdict::Kind::kAccept;
  if (name == "progress") return named.kind == Verdict::Kind::kExtend;
  if (name == "failed_step") return takes_reason(named.kind);
  if (name == "tries") return named.kind == Verdict::Kind::kRelease;
  if (name == "keep_place") return named.kind == Verdict::Kind::kGiveBack;
  return name == "receipt" || (!name.empty() && name == named.time);
}

Outcome<> read_bounded_text(const JsonFields& fields, std::string_view name, std::size_t bytes_max,
                            std::optional<Slice>& into) {
  if (!fields.has(name)) return {};
  const std::string_view text = fields.text(name);
  if (text.size() > bytes_max)
    return refuse(
        Code::kTooLarge,
        fmt::format(
            "\"{}\" has {} bytes, and may have {}. Store the data elsewhere, and send its address. No verdict of the request has counted.",
            name, text.size(), bytes_max));
  into = Slice::copy_of(text);
  return {};
}

Outcome<> read_report(const JsonFields& fields, Verdict& verdict) {
  using Request = kafka::SettleJobsRequest;
  if (fields.has("result_error")) {
    verdict.result_error = short_text(fields.text("result_error"), Request::kReasonBytesMax);
    if (verdict.result_error.empty()) fields.reject("result_error", "a string that is not empty");
    if (fields.has("result")) return check_body(R"(give "result" or "result_error", but not both)");
  }
  if (Outcome<> read = read_bounded_text(fields, "result", Request::kResultBytesMax, verdict.result); !read)
    return read;
  return read_bounded_text(fields, "progress", Request::kProgressBytesMax, verdict.progress);
}

void read_failed_step(const json::value& given, Verdict& verdict, std::string& error) {
  const JsonFields step(given, error);
  const auto kind = kafka_client::step_kind_named(step.text("kind"));
  const std::string name(step.text("name"));
  if ((kind != StepKind::kValue && kind != StepKind::kSignal && kind != StepKind::kCall) ||
      !kafka_client::check_step_name(name))
    error = R"("failed_step" must have the "kind" step, signal or call, and the "name" of that step)";
  verdict.failed_steps.push_back({static_cast<std::int8_t>(kind.value_or(StepKind::kValue)), name});
}

// It is one step, or a list of those that have failed together.
void read_failed_steps(const json::value& given, Verdict& verdict, std::string& error) {
  if (!given.is_array()) return read_failed_step(given, verdict, error);
  if (given.get_array().size() > kJobStepsMax) {
    error = fmt::format(R"("failed_step" may list {} steps)", kJobStepsMax);
    return;
  }
  for (const json::value& one : given.get_array()) read_failed_step(one, verdict, error);
}

// `like` lacks its receipt.
Outcome<> add_verdict(std::vector<Verdict>& verdicts, const Verdict& like, const json::value& text) {
  auto receipt = receipt_in(text);
  if (!receipt) return unexpected(receipt.error());
  verdicts.emplace_back(like).receipt = std::move(*receipt);
  return {};
}

// A receipt, or an object with a receipt and the choices of its verdict. These replace those of `like`.
Outcome<> add_entry(std::vector<Verdict>& verdicts, const VerdictName& named, Verdict like,
                    const json::value& entry) {
  if (!entry.is_object()) return add_verdict(verdicts, like, entry);
  for (const auto& field : entry.get_object()) {
    const std::string_view name = field.key();
    if (!has_entry_field(named, name))
      return check_body(fmt::format("an entry of \"{}\" has no field \"{}\"", named.name, name));
  }
  std::string error;
  const JsonFields fields(entry, error);
  fields.text("receipt");
  if (fields.has("reason")) set_reason(like, fields.text("reason"));
  if (Outcome<> read = read_report(fields, like); !read) return read;
  like.keeps_place = fields.flag("keep_place");
  if (fields.has("failed_step")) read_failed_steps(fields.field("failed_step"), like, error);
  if (fields.has("tries")) like.tries = static_cast<std::int16_t>(fields.number("tries", 1, kOwnTriesMax));
  const bool has_time = fields.has(named.time);
  const std::string_view time = has_time ? fields.text(named.time) : "";
  if (!error.empty()) return check_body(error);
  if (has_time) {
    const auto ms = duration_in(named.time, time, time_ms_max(named.kind));
    if (!ms) return unexpected(ms.error());
    like.ms = *ms;
  }
  return add_verdict(verdicts, like, fields.field("receipt"));
}

Outcome<> add_named(std::vector<Verdict>& verdicts, const VerdictName& named, const Call& call) {
  Verdict usual{.kind = named.kind};
  if (named.kind == Verdict::Kind::kExtend) {
    const auto lock_ms = duration_parameter(call, "lock", kafka_client::kLockMsMax);
    if (!lock_ms) return unexpected(lock_ms.error());
    usual.ms = *lock_ms;
  }
  if (const auto text = call.parameter(named.name)) {
    Verdict like = usual;
    if (takes_reason(named.kind)) set_reason(like, call.parameter("reason").value_or(""));
    if (Outcome<> added = add_verdict(verdicts, like, json::value(*text)); !added) return added;
  }
  std::string error;
  const JsonFields fields(call.fields, error);
  if (!fields.has(named.name)) return {};
  const json::array& entries = fields.array(named.name);
  if (verdicts.size() + entries.size() > kReceiptsMax)
    return refuse(Code::kBadRequest, fmt::format("Settle at most {} messages at once.", kReceiptsMax));
  verdicts.reserve(verdicts.size() + entries.size());
  for (const json::value& entry : entries)
    if (Outcome<> added = add_entry(verdicts, named, usual, entry); !added) return added;
  return check_body(error);
}

Outcome<> drop_repeats(std::vector<Verdict>& verdicts) {
  if (!std::ranges::is_sorted(verdicts, {}, &Verdict::receipt))
    std::ranges::sort(verdicts, {}, &Verdict::receipt);
  const auto conflict = std::ranges::adjacent_find(verdicts, [](const Verdict& one, const Verdict& next) {
    return one.receipt == next.receipt &&
           (one.kind != next.kind || one.ms != next.ms || one.reason != next.reason ||
            one.result != next.result || one.result_error != next.result_error ||
            one.progress != next.progress || one.keeps_place != next.keeps_place ||
            one.failed_steps != next.failed_steps || one.tries != next.tries);
  });
  if (conflict != verdicts.end())
    return refuse(Code::kBadRequest,
                  fmt::format("The receipt {} has two verdicts. Give it one.", conflict->receipt.text()));
  verdicts.erase(std::ranges::unique(verdicts, {}, &Verdict::receipt).begin(), verdicts.end());
  return {};
}

}  // namespace

Outcome<std::optional<std::int32_t>> duration_parameter(const Call& call, std::string_view name,
                                                        std::int32_t ms_max) {
  const auto text = call.parameter(name);
  if (!text) return std::nullopt;
  const auto ms = duration_in(name, *text, ms_max);
  if (!ms) return unexpected(ms.error());
  return static_cast<std::int32_t>(*ms);
}

Outcome<Receipt> receipt_in(const json::value& text) {
  auto receipt = text.is_string() ? Receipt::parse(text.get_string()) : std::nullopt;
  if (receipt) return std::move(*receipt);
  return refuse(Code::kBadRequest,
                fmt::format("{} is no receipt of a take.", short_text(json_text(text), 100)));
}

Task<std::vector<Verdict>> verdicts_of(Call& call, Verdict::Kind kind) {
  const std::string_view known = takes_reason(kind) ? "receipts reason" : "receipts";
  const json::value body = co_await call.json_body(known, call.body_bytes_max());
  std::string error;
  const JsonFields fields(body, error);
  const json::array none;
  const json::array& texts = fields.has("receipts") ? fields.array("receipts") : none;
  const std::optional<std::string> in_query = call.parameter("receipt");
  Verdict like;
  like.kind = kind;
  set_reason(like, fields.has("reason") ? std::string(fields.text("reason"))
                                        : call.parameter("reason").value_or(""));
  co_await check_body(error);
  const std::size_t count = texts.size() + (in_query ? 1 : 0);
  if (count == 0 || count > kReceiptsMax)
    co_await refuse(Code::kBadRequest,
                    "Give ?receipt=, or a body {\"receipts\":[...]} with up to 1000 of them.");
  const std::string_view time = kind == Verdict::Kind::kExtend ? "lock" : "wait";
  if (const auto text = call.parameter(time)) like.ms = co_await duration_in(time, *text, time_ms_max(kind));
  std::vector<Verdict> verdicts;
  verdicts.reserve(count);
  const VerdictName& named = *std::ranges::find(kVerdictNames, kind, &VerdictName::kind);
  for (const json::value& entry : texts) {
    Outcome<> added = add_entry(verdicts, named, like, entry);
    co_await std::move(added);
  }
  if (in_query) {
    const json::value text(*in_query);
    co_await add_verdict(verdicts, like, text);
  }
  co_await drop_repeats(verdicts);
  co_return verdicts;
}

Outcome<std::vector<Verdict>> named_verdicts_of(const Call& call) {
  if (call.parameter("reason") && !call.parameter("release") && !call.parameter("reject") &&
      !call.parameter("give_back"))
    return refuse(Code::kBadRequest,
                  R"("reason" in the query needs "release", "reject" or "give_back" there.)");
  std::vector<Verdict> verdicts;
  for (const VerdictName& named : kVerdictNames)
    if (const Outcome<> added = add_named(verdicts, named, call); !added) return unexpected(added.error());
  if (const Outcome<> dropped = drop_repeats(verdicts); !dropped) return unexpected(dropped.error());
  return verdicts;
}

VerdictReport::VerdictReport(const Call& call, const std::vector<Verdict>& verdicts,
                             const kafka_client::Rulings& rulings) {
  json::array failed, problems, cancelled;
  for (std::size_t i = 0; i < verdicts.size(); ++i) {
    const Outcome<> outcome = rulings[i] ? kafka_client::check(*rulings[i]) : unexpected(rulings[i].error());
    if (outcome && *rulings[i] == kafka_client::Ruling::kDoneButCancelled)
      cancelled.emplace_back(verdicts[i].receipt.text());
    if (outcome) continue;
    if (!worst || (outcome.error().passes() && !worst->passes())) worst = outcome.error();
    failed.emplace_back(verdicts[i].receipt.text());
    problems.emplace_back(call.problem_json(outcome.error()));
  }
  fields = R"("done":)" + std::to_string(verdicts.size() - failed.size()) + R"(,"failed":)";
  fields += worst ? json_text(failed) + R"(,"problems":)" + json_text(problems) : "[]";
  if (!cancelled.empty()) fields += R"(,"cancelled":)" + json_text(cancelled);
}

}  // namespace kontiki::gateway
