#include "gateway/sqs/move_tasks.h"

#include "base/log.h"
#include "base/printable.h"
#include "base/utf8.h"
#include "broker/api/hidden_topics.h"
#include "gateway/sqs/actions.h"
#include "gateway/sqs/message.h"
#include "kafka_client/jobs/letters.h"
#include "metadata/settings/sqs_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

namespace kontiki::gateway::sqs {
namespace {

constexpr std::int32_t kMovesPerSecondMax = 500;  // that a request may name
constexpr std::int64_t kSilenceMsMax = 45'000;    // a step and a report may each wait for a leader

// The setting sqs.move.task holds it as JSON.
struct MoveReport {
  std::string handle = {};  // "QUEUE/UUID"; empty: the queue has had no task
  std::string status = {};
  std::string destination = {};  // empty: the origin of each letter
  std::string failure = {};
  std::int64_t rate = 0;  // 0: no limit
  std::int64_t moved = 0;
  std::int64_t to_move = 0;
  std::int64_t started_ms = 0;
  std::int64_t reported_ms = 0;

  void fields(const auto& visit) {
    visit("handle", handle);
    visit("status", status);
    visit("destination", destination);
    visit("failure", failure);
    visit("rate", rate);
    visit("moved", moved);
    visit("to_move", to_move);
    visit("started_ms", started_ms);
    visit("reported_ms", reported_ms);
  }
  bool is_active() const { return status == "RUNNING" || status == "CANCELLING"; }
};

void read_report_field(const json::value& value, std::string& text) {
  if (value.is_string()) text = value.get_string();
}
void read_report_field(const json::value& value, std::int64_t& number) {
  if (value.is_int64()) number = std::max<std::int64_t>(value.get_int64(), 0);
}

MoveReport newest_report(const Queue& queue, std::int64_t now_ms) {
  MoveReport report;
  const auto stored = records::parse_json(queue.setting(metadata::kSqsMove));
  if (!stored || !stored->is_object()) return report;
  report.fields([&](std::string_view name, auto& field) {
    if (const json::value* value = stored->get_object().if_contains(name)) read_report_field(*value, field);
  });
  if (!report.is_active()) return report;
  if (now_ms - report.reported_ms > kSilenceMsMax) {
    report.status = "FAILED";
    report.failure =
        "The task reports no more: its broker has stopped, or its user has lost a right. Start another.";
  } else if (queue.setting(metadata::kSqsMoveCancelled) == report.handle) {
    report.status = "CANCELLING";
  }
  return report;
}

Task<> store_setting(Client& client, const std::string& queue, std::string_view name,
                     const std::string& value) {
  const SettingChanges changes{{std::string(name), value}};
  auto step = [&] { return kafka_client::change_settings(client, SettingsOf::kTopic, queue, changes); };
  co_await client.insist(step);
}

struct Move {
  ClientRef client = {};
  LoginRef login = {};
  std::string source = {};
  std::unique_ptr<kafka_client::Letters> letters = {};
  kafka_client::LetterMove how = {};
  MoveReport report = {};
  std::int64_t moved_before = 0;  // by earlier `letters`
  std::int64_t skipped = 0;

  std::int64_t now_ms() const { return client->loop().clock.wall_ms(); }
};

std::string report_text(Move& move) {
  move.report.reported_ms = move.now_ms();
  move.report.moved = move.moved_before + move.letters->moved();
  json::object object;
  move.report.fields([&](std::string_view name, const auto& field) { object[name] = field; });
  return json_text(object);
}

Task<> store_report(Move& move) {
  const std::string text = report_text(move);
  co_await store_setting(*move.client, move.source, metadata::kSqsMove, text);
}

Outcome<> check_no_other_task(const Queue& source, std::string_view handle, std::int64_t now_ms) {
  const MoveReport newest = newest_report(source, now_ms);
  if (!newest.is_active() || newest.handle == handle) return {};
  return fault(Fault::kUnsupportedOperation, "The queue has a running task. Cancel it, or wait for its end.");
}

// Of tasks that start at the same moment, only one gets the queue.
Task<> store_first_report(Move& move) {
  const SettingEdit edit = [&move](const Queue& source) -> Outcome<std::string> {
    if (Outcome<> checked = check_no_other_task(source, move.report.handle, move.now_ms()); !checked)
      return unexpected(checked.error());
    return report_text(move);
  };
  const std::string setting(metadata::kSqsMove);
  auto step = [&] { return edit_setting(*move.client, move.source, setting, edit); };
  co_await move.client->insist(step);
}

// False once no letter is left. A message without an origin that exists stays, and holds up no other.
Task<bool> move_some(Move& move, std::int64_t count) {
  const std::vector<kafka_client::OffsetRange> ahead =
      move.letters->rest();  // a step that fails still passes its letters
  const Task<> moving = move.letters->move(move.how, count);
  const Outcome<> moved = co_await attempt(moving);
  if (!moved || move.letters->is_over()) co_await move.letters->continue_flows(move.how);
  if (moved) co_return !move.letters->is_over();
  const kafka_client::Letters::Refusal refused =
      move.letters->refusal().value_or(kafka_client::Letters::Refusal());
  const bool lacks_origin = refused.error == kafka::ErrorCode::kInvalidTopicException ||
                            refused.error == kafka::ErrorCode::kUnknownTopicOrPartition;
  if (!lacks_origin || !move.how.target.empty()) co_await unexpected(moved.error());
  ++move.skipped;
  kafka_client::LetterChoice rest{.takes_jobs = true};
  for (kafka_client::OffsetRange range : ahead) {
    if (range.partition == refused.partition) range.first = std::max(range.first, refused.offset + 1);
    if (range.first <= range.last) rest.ranges.push_back(range);
  }
  if (rest.ranges.empty()) co_return false;
  move.moved_before += move.letters->moved();
  move.letters = std::make_unique<kafka_client::Letters>(*move.client, move.source, std::move(rest));
  co_await move.letters->open();
  co_return !move.letters->is_over();
}

// Ends early if the task is cancelled, or if another task has taken its place.
Task<> move_all(Move& move) {
  const Loop& loop = move.client->loop();
  const std::int64_t count = move.report.rate > 0 ? move.report.rate : kafka_client::Letters::kStepMax;
  while (!move.letters->is_over()) {
    if (move.login != nullptr && move.login->is_ended) co_await unexpected(login_ended());
    const std::int64_t since_us = loop.now_us();
    const bool has_more = co_await move_some(move, count);
    if (!has_more) break;
    if (move.report.rate > 0)
      co_await loop.pause(std::max<std::int64_t>(0, since_us + kSecondUs - loop.now_us()));
    const Task<Queue> finding = queue_or_letters_named(*move.client, move.source);
    const Queue queue = co_await finding;
    const MoveReport newest = newest_report(queue, move.now_ms());
    if (newest.handle != move.report.handle && newest.started_ms >= move.report.started_ms) co_return;
    if (queue.setting(metadata::kSqsMoveCancelled) == move.report.handle) {
      co_await move.letters->continue_flows(move.how);
      move.report.status = "CANCELLED";
      co_return;
    }
    if (move.now_ms() - move.report.reported_ms >= 1000) co_await store_report(move);
  }
  if (move.skipped > 0)
    co_await invalid(
        fmt::format("CouldNotDetermineMessageSource: all messages are moved but {}, which came from no "
                    "queue that exists. Start a task with a DestinationArn for those.",
                    move.skipped));
  move.report.status = "COMPLETED";
}

// The brokers store no setting that has kHiddenTopic.
std::string storable_failure(const std::string& message) {
  std::string text = short_text(message, 500);
  for (std::size_t at = text.find(broker::kHiddenTopic); at != text.npos;
       at = text.find(broker::kHiddenTopic, at))
    text.replace(at, broker::kHiddenTopic.size(), "<hidden>");
  return text;
}

Task<> run_move(std::unique_ptr<Move> move) {
  const Task<> moving = move_all(*move);
  const Outcome<> moved = co_await attempt(moving);
  if (!moved) {
    move->report.status = "FAILED";
    move->report.failure = storable_failure(moved.error().message);
  }
  if (move->report.is_active()) co_return;  // the setting is another task's now
  const Task<> storing = store_report(*move);
  const Outcome<> stored = co_await attempt(storing);
  log(stored && moved ? LogLevel::kInfo : LogLevel::kWarning,
      "The SQS move task {} is {} after {} messages. {}{}", move->report.handle, move->report.status,
      move->report.moved, printable(move->report.failure), stored ? "" : printable(stored.error().message));
}

Task<Queue> queue_of_task(Client& client, std::string name) {
  const Task<Queue> finding = queue_or_letters_named(client, std::move(name));
  Outcome<Queue> queue = co_await attempt(finding);
  if (!queue && fault_of(queue.error()) == Fault::kQueueDoesNotExist)
    co_await fault(Fault::kResourceNotFoundException, queue.error().message);
  co_return co_await std::move(queue);
}

Task<Queue> queue_in_arn(const Request& request, std::string_view argument) {
  const std::string name = co_await name_in_arn(text_in(request.arguments, argument).value_or(""));
  const Task<Queue> finding = queue_of_task(request.client(), name);
  co_return co_await finding;
}

}  // namespace

Outcome<> MoveTasks::check_room() {
  running_.remove_if([](const Task<>& task) { return task.is_done(); });
  if (running_.size() < kRunningMax) return {};
  return refuse(Code::kUnavailable,
                fmt::format("This broker runs {} move tasks. Try again later.", kRunningMax));
}

Task<json::object> start_move_task(Request& request) {
  const auto rate =
      co_await number_in(request.arguments, "MaxNumberOfMessagesPerSecond", 1, kMovesPerSecondMax);
  const Queue source = co_await queue_in_arn(request, "SourceArn");
  request.call.change += " " + source.name;
  co_await check_no_other_task(source, "", request.now_ms());
  auto move = std::make_unique<Move>();
  move->client = request.call.client;
  move->login = request.call.login;
  move->source = source.name;
  if (!text_in(request.arguments, "DestinationArn").value_or("").empty()) {
    const Queue destination = co_await queue_in_arn(request, "DestinationArn");
    const auto is_queue = [](const Queue& one) { return one.setting(metadata::kQueueEnable) == "true"; };
    if (destination.name == source.name || !is_queue(destination) ||
        (is_queue(source) && destination.is_fifo() != source.is_fifo()))
      co_await invalid("The destination must be another queue, and FIFO only if the source is.");
    move->report.destination = move->how.target = destination.name;
  }
  move->letters = std::make_unique<kafka_client::Letters>(request.client(), source.name,
                                                          kafka_client::LetterChoice{.takes_jobs = true});
  co_await move->letters->open();
  co_await move->letters->prepare(move->how);
  move->report.handle = fmt::format("{}/{}", source.name, new_uuid(request.now_ms()));
  move->report.status = "RUNNING";
  move->report.rate = rate.value_or(0);
  move->report.to_move = move->letters->offsets_left();
  move->report.started_ms = request.now_ms();
  co_await request.move_tasks.check_room();
  co_await store_first_report(*move);
  json::object answer;
  answer["TaskHandle"] = move->report.handle;
  request.move_tasks.add(run_move(std::move(move)));
  co_return answer;
}

Task<json::object> cancel_move_task(Request& request) {
  const std::string handle = request.text("TaskHandle");
  const Loop& loop = request.client().loop();
  Queue source;
  MoveReport report;
  // Another broker may have started the task a moment ago, and this one has yet to learn of it.
  for (const std::int64_t until_us = loop.now_us() + 2 * kSecondUs;;) {
    const Task<Queue> finding = queue_of_task(request.client(), handle.substr(0, handle.find('/')));
    source = co_await finding;
    report = newest_report(source, request.now_ms());
    if (report.handle == handle || loop.now_us() >= until_us) break;
    co_await loop.pause(20 * kMillisecondUs);
  }
  request.call.change += " " + source.name;
  if (report.handle != handle || !report.is_active())
    co_await fault(Fault::kResourceNotFoundException, "No task with this TaskHandle is running.");
  co_await store_setting(request.client(), source.name, metadata::kSqsMoveCancelled, handle);
  json::object answer;
  answer["ApproximateNumberOfMessagesMoved"] = report.moved;
  co_return answer;
}

Task<json::object> list_move_tasks(Request& request) {
  co_await number_in(request.arguments, "MaxResults", 1, 10);
  const Queue source = co_await queue_in_arn(request, "SourceArn");
  const Queue seen = co_await as_shown(request.client(), source);
  const MoveReport report = newest_report(seen, request.now_ms());
  json::object answer;
  if (report.handle.empty()) co_return answer;
  json::object& task = answer["Results"].emplace_array().emplace_back(nullptr).emplace_object();
  task["Status"] = report.status;
  task["SourceArn"] = queue_arn(request.region, source.name);
  task["ApproximateNumberOfMessagesMoved"] = report.moved;
  task["ApproximateNumberOfMessagesToMove"] = report.to_move;
  task["StartedTimestamp"] = report.started_ms;
  if (report.status == "RUNNING") task["TaskHandle"] = report.handle;
  if (!report.destination.empty()) task["DestinationArn"] = queue_arn(request.region, report.destination);
  if (report.rate > 0) task["MaxNumberOfMessagesPerSecond"] = report.rate;
  if (!report.failure.empty()) task["FailureReason"] = report.failure;
  co_return answer;
}

}  // namespace kontiki::gateway::sqs
