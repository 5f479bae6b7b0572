// The calls that send, receive and settle messages.
#include "gateway/sqs/actions.h"
#include "gateway/sqs/message.h"
#include "kafka_client/jobs/job_tries.h"
#include "kafka_client/taking/jobs.h"
#include "metadata/settings/sqs_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace kontiki::gateway::sqs {
namespace {

constexpr std::int32_t kBatchEntriesMax = 10;

// A call for one message is a batch whose only entry is the call's arguments.
using Entries = std::vector<const json::object*>;
using Results = std::vector<Outcome<json::object>>;  // one for each entry

Outcome<Entries> entries_of(const Request& request) {
  const json::array& given = list_in(request.arguments, "Entries");
  if (given.empty()) return fault(Fault::kEmptyBatchRequest, "A batch needs at least one entry.");
  if (given.size() > kBatchEntriesMax)
    return fault(Fault::kTooManyEntriesInBatchRequest,
                 fmt::format("A batch may have {} entries, not {}.", kBatchEntriesMax, given.size()));
  Entries entries;
  std::set<std::string_view> ids;
  for (const json::value& entry : given) {
    const std::string_view id = text_in(entry.get_object(), "Id").value_or("");
    if (!is_plain_name(id))
      return fault(
          Fault::kInvalidBatchEntryId,
          fmt::format("An Id has 1 to 80 letters, digits, '-' and '_'. {} is none.", quoted_text(id)));
    if (!ids.insert(id).second)
      return fault(Fault::kBatchEntryIdsNotDistinct, fmt::format("The batch has the Id '{}' twice.", id));
    entries.push_back(&entry.get_object());
  }
  return entries;
}

// Clients repeat a request that fails with 503, but no failed entry. So a cause that all entries share fails the request.
Outcome<json::object> batch_answer(const Entries& entries, Results& results) {
  const auto is_of_whole = [](const Outcome<json::object>& result) {
    if (result) return false;
    const Fault which = fault_of(result.error());
    return which == Fault::kServiceUnavailable || which == Fault::kAccessDenied ||
           which == Fault::kQueueDoesNotExist;
  };
  if (std::ranges::all_of(results, is_of_whole)) return results.front();
  json::array successful;
  json::array failed;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const json::value& id = entries[i]->at("Id");
    if (results[i]) {
      (*results[i])["Id"] = id;
      successful.emplace_back(std::move(*results[i]));
      continue;
    }
    const FaultInfo& info = info_of(fault_of(results[i].error()));
    failed.emplace_back(json::object{{"Id", id},
                                     {"SenderFault", info.is_of_sender()},
                                     {"Code", info.code},
                                     {"Message", results[i].error().message}});
  }
  return json::object{{"Successful", std::move(successful)}, {"Failed", std::move(failed)}};
}

// ---- sending --------------------------------------------------------------------------------------------

// The results of the messages that are in the producer lack their SequenceNumber.
Outcome<Results> fill_producer(Producer& producer, const Entries& entries, const Queue& queue,
                               const Request& request) {
  const std::int64_t now_ms = request.now_ms();
  const std::string_view trace = request.call.request.field("x-amzn-trace-id").value_or("");
  Results results;
  std::size_t bytes = 0;
  for (const json::object* entry : entries) {
    // The whole batch fails, or later messages of the group would be stored without this one.
    if (Outcome<> checked = queue.is_fifo() ? check_group_and_id(*entry, queue) : Outcome<>(); !checked)
      return unexpected(checked.error());
    Outcome<NewMessage> message = read_message(*entry, queue, now_ms, trace);
    if (!message) {
      results.emplace_back(unexpected(message.error()));
      continue;
    }
    const Outcome<NewRecord*> record = producer.add(std::nullopt, now_ms, message->group, message->body);
    if (!record) return unexpected(record.error());
    for (const auto& [name, value] : message->headers) (*record)->add({name, as_bytes(value)});
    bytes += message->bytes;
    results.emplace_back(std::move(message->answer));
  }
  if (bytes <= kMessageBytesMax) return results;
  return fault(
      Fault::kBatchRequestTooLong,
      fmt::format("The messages of a batch may have {} bytes together, not {}.", kMessageBytesMax, bytes));
}

Task<Results> send_entries(Request& request, const Entries& entries) {
  const Queue queue = co_await queue_of(request);
  Producer producer(request.client(), queue.topic,
                    static_cast<std::size_t>(request.call.services.loop.now_us()));
  Results results = co_await fill_producer(producer, entries, queue, request);
  const auto all_written = co_await producer.send(request.client());
  // Amazon's clients repeat a refused call, but no failed entry of a batch.
  if (const Problem* denial = kafka_client::quota_refusal_in(all_written)) co_await unexpected(*denial);
  auto next = all_written.begin();
  for (Outcome<json::object>& result : results) {
    if (!result) continue;
    const auto& written = *next++;
    if (!written)
      result = unexpected(written.error());
    else if (queue.is_fifo())
      (*result)["SequenceNumber"] = sequence_number(written->offset);
  }
  co_return results;
}

// ---- settling -------------------------------------------------------------------------------------------

Outcome<kafka_client::Verdict> verdict_in(const json::object& entry) {
  const std::string_view handle = text_in(entry, "ReceiptHandle").value_or("");
  const auto receipt = kafka_client::Receipt::parse(handle);
  if (!receipt)
    return fault(Fault::kReceiptHandleIsInvalid,
                 fmt::format("{} is not the ReceiptHandle of a received message.", quoted_text(handle)));
  const auto seconds = number_in(entry, "VisibilityTimeout", 0, kVisibilitySecondsMax);
  if (!seconds) return unexpected(seconds.error());
  kafka_client::Verdict verdict{.receipt = *receipt};
  // Also for 0: a release would spend the receipt, and SQS lets a delete follow.
  if (*seconds) verdict.kind = kafka_client::Verdict::Kind::kExtend;
  verdict.ms = seconds->transform([](std::int32_t count) { return 1000 * count; });
  return verdict;
}

Outcome<json::object> result_of(const Outcome<kafka_client::Ruling>& ruling,
                                const kafka_client::Verdict& verdict, const Queue& queue) {
  if (!ruling) {
    const bool is_foreign = fault_of(ruling.error()) == Fault::kInvalidParameterValue;
    return is_foreign ? fault(Fault::kReceiptHandleIsInvalid, ruling.error().message)
                      : unexpected(ruling.error());
  }
  const bool deletes = verdict.kind == kafka_client::Verdict::Kind::kAccept;
  if (*ruling == kafka_client::Ruling::kOvertaken && (!deletes || queue.is_fifo()))
    return fault(deletes ? Fault::kInvalidParameterValue : Fault::kMessageNotInflight,
                 "The receipt handle has expired: another receive has got the message since.");
  if (*ruling == kafka_client::Ruling::kClosed && !deletes)
    return invalid("Message does not exist or is not available for visibility timeout change.");
  return json::object();
}

Task<Results> settle_entries(Request& request, const Entries& entries) {
  const Queue queue = co_await queue_of(request);
  Results results;
  std::vector<kafka_client::Verdict> verdicts;
  for (const json::object* entry : entries) {
    const Outcome<kafka_client::Verdict> verdict = verdict_in(*entry);
    if (verdict) {
      verdicts.push_back(*verdict);
      results.emplace_back(json::object());
    } else {
      results.emplace_back(unexpected(verdict.error()));
    }
  }
  const kafka_client::QueueName name{queue.name, queue.name};
  const Task<kafka_client::Rulings> settling = request.takers.settle(request.call.client, name, verdicts);
  const kafka_client::Rulings rulings = co_await settling;
  std::size_t next = 0;
  for (Outcome<json::object>& result : results) {
    if (!result) continue;
    result = result_of(rulings[next], verdicts[next], queue);
    ++next;
  }
  co_return results;
}

// ---- receiving ------------------------------------------------------------------------------------------

Outcome<kafka_client::Wanted> wanted_by(const json::object& arguments, const Queue& queue) {
  const auto count = number_in(arguments, "MaxNumberOfMessages", 1, kBatchEntriesMax);
  const auto wait_s = number_in(arguments, "WaitTimeSeconds", 0, 20);
  const auto lock_s = number_in(arguments, "VisibilityTimeout", 0, kVisibilitySecondsMax);
  for (const auto* number : {&count, &wait_s, &lock_s})
    if (!*number) return unexpected(number->error());
  kafka_client::Wanted wanted;
  wanted.queues.push_back({{queue.name, queue.name}});
  wanted.jobs_max = count->value_or(1);
  wanted.wait_ms = 1000 * (*wait_s ? **wait_s : queue.number(metadata::kSqsWait));
  wanted.lock_ms = lock_s->transform([](std::int32_t seconds) { return 1000 * seconds; });
  wanted.takes_several_of_a_key = queue.is_fifo();
  wanted.isolates_suspects = false;  // SQS fills a batch, however often its messages were received
  return wanted;
}

// A dead letter counts on, so the history in its headers comes first.
Task<std::optional<std::int64_t>> first_receive_of(kafka_client::Client& client,
                                                   const kafka_client::Job& job) {
  JobHistory history;
  for (const auto& [name, value] : job.record.headers)
    if (value && name == kLetterHistoryHeader) history = kafka_client::parse_history(*value);
  if (history.tries.empty() && job.receipt.deliveries > 1) {
    kafka::ListJobsRequest request;
    request.topic = job.record.topic;
    request.partition = job.record.partition;
    request.offset = job.record.offset;
    request.jobs_max = 1;
    // Only the look-up of a whole job has its history.
    request.value_bytes_max = INT32_MAX;
    const kafka_client::TopicPartition place{request.topic, request.partition};
    // The message is locked by now, so a failed look-up must not fail the receive.
    const auto asking = client.call_leader(place, request);
    const auto answer = co_await attempt(asking);
    if (answer && !answer->jobs.empty()) history = kafka_client::history_of(answer->jobs.front());
  }
  const bool is_known = !history.tries.empty() && history.tries.front().started_ms >= 0 &&
                        history.tries.front().outcome != TryOutcome::kRunning;
  co_return is_known ? std::optional(history.tries.front().started_ms) : std::nullopt;
}

}  // namespace

Task<json::object> send_message(Request& request) {
  const Entries entries{&request.arguments};
  Results results = co_await send_entries(request, entries);
  co_return co_await std::move(results.front());
}

Task<json::object> send_batch(Request& request) {
  const Entries entries = co_await entries_of(request);
  Results results = co_await send_entries(request, entries);
  co_return co_await batch_answer(entries, results);
}

Task<json::object> settle_message(Request& request) {
  const Entries entries{&request.arguments};
  Results results = co_await settle_entries(request, entries);
  co_return co_await std::move(results.front());
}

Task<json::object> settle_batch(Request& request) {
  const Entries entries = co_await entries_of(request);
  Results results = co_await settle_entries(request, entries);
  co_return co_await batch_answer(entries, results);
}

Task<json::object> receive_messages(Request& request) {
  const Queue queue = co_await queue_of(request);
  kafka_client::Wanted wanted = co_await wanted_by(request.arguments, queue);
  co_await request.call.hold_for_answer(wanted.bytes_max);
  request.call.count_answer(0);  // most of a receive is waiting
  const bool is_cut_short = request.call.cuts_wait(wanted.wait_ms);
  const Task<kafka_client::Taken> taking = request.takers.take_packed(request.call.client, wanted);
  kafka_client::Taken packed = co_await taking;
  if (is_cut_short && packed.is_empty()) co_await unexpected(request.call.too_many_waits());
  kafka_client::UnsentJobs unsent = request.takers.pass_on(request.call.client, packed);
  const Task<kafka_client::Jobs> unpacking =
      kafka_client::unpack_jobs(*request.call.client, std::move(packed));
  const kafka_client::Jobs taken = co_await unpacking;
  const bool wants_first_receive = asks_for_system_attribute(request.arguments, kFirstReceive);
  Reception reception{queue, request.arguments, request.region, request.now_ms()};
  json::array messages;
  for (const kafka_client::Job& job : taken.jobs) {
    if (wants_first_receive) reception.first_ms = co_await first_receive_of(*request.call.client, job);
    json::object message = message_json(job.record, job.receipt.deliveries, reception);
    message["ReceiptHandle"] = job.receipt.text();
    messages.emplace_back(std::move(message));
  }
  json::object answer;
  if (!messages.empty()) answer["Messages"] = std::move(messages);
  request.call.exchange.when_delivered([handed = std::move(unsent)]() mutable { handed.sent(); });
  co_return answer;
}

}  // namespace kontiki::gateway::sqs
