// `kontiki topic delayed`: lists the messages that wait in a topic with delivery.topic, or cancels some.
#include "base/utf8.h"
#include "cli/notice.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/terminal/shared.h"
#include "kafka/messages/cancel_delayed.h"
#include "kafka/messages/list_delayed.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <random>
#include <string>
#include <tuple>
#include <vector>

namespace kontiki::commands {
namespace {

constexpr std::int32_t kDelayedPerRequest = 1000;  // the broker's limit

struct DelayedOptions {
  std::string topic;
  std::vector<std::int32_t> partitions;  // empty: all
  std::size_t count = 100;
  std::string cancel_id;
  std::int64_t cancel_offset = -1;
  std::string topic_id;  // empty: any
  bool json = false;
};

struct DelayedMessage {
  std::int32_t partition = 0;
  kafka::ListDelayedResponse::Record record;
};
struct DelayedList {
  std::vector<DelayedMessage> first;  // by due time
  std::int64_t waiting = 0;
  std::int64_t unread = 0;
};

Outcome<void> list_partition(Session& session, const DelayedOptions& options, std::int32_t partition,
                             DelayedList& list) {
  kafka::ListDelayedRequest request;
  request.topic = options.topic;
  request.partition = partition;
  kafka::ListDelayedResponse page;
  std::size_t left = options.count;
  do {
    request.records_max = static_cast<std::int32_t>(std::min<std::size_t>(left, kDelayedPerRequest));
    auto asked = next_delayed_page(session, request);
    if (!asked) return unexpected(asked.error());
    page = std::move(*asked);
    for (const auto& record : page.records) list.first.push_back({partition, record});
    left -= std::min(left, page.records.size());
  } while (page.has_more && left > 0);
  list.waiting += page.waiting;
  list.unread += page.unread - page.unread_gaps;
  std::ranges::sort(list.first, {}, [](const DelayedMessage& one) {
    return std::tuple(one.record.due_ms, one.partition, one.record.offset);
  });
  list.first.resize(std::min(list.first.size(), options.count));
  return {};
}

// An id that is not text is shown in hexadecimal.
std::string id_text(const Slice& id) {
  return is_utf8(id.text()) ? std::string(id.text()) : fmt::format("0x{:02x}", fmt::join(id.bytes(), ""));
}

Outcome<void> list_delayed(Io& io, Session& session, const DelayedOptions& options,
                           const OffsetRanges& partitions, const std::string& topic_id) {
  DelayedList list;
  for (const auto& [partition, range] : partitions)
    if (auto listed = list_partition(session, options, partition, list); !listed) return listed;
  Table table({"due", "partition", "offset", "bytes", "id"});
  json::array messages;
  for (const auto& [partition, record] : list.first) {
    table.add({record.due_ms == 0 ? "at once" : time_text(record.due_ms), std::to_string(partition),
               std::to_string(record.offset), std::to_string(record.bytes),
               record.id ? id_text(*record.id) : "-"});
    messages.push_back({{"partition", partition},
                        {"offset", record.offset},
                        {"due_ms", record.due_ms},
                        {"bytes", record.bytes},
                        {"id", record.id ? json::value(id_text(*record.id)) : json::value(nullptr)}});
  }
  if (options.json) {
    print_json(io.out, {{"topic", options.topic},
                        {"topic_id", topic_id},
                        {"waiting", list.waiting},
                        {"unread", list.unread},
                        {"messages", messages}});
    return {};
  }
  if (!messages.empty()) table.print(io.out);
  fmt::print(io.out, "{} waiting{}\n", count_of(static_cast<std::size_t>(list.waiting), "message"),
             list.waiting > std::ssize(messages) ? "; --count shows more" : "");
  if (list.unread > 0) fmt::print(io.out, "{} more are not scheduled yet, and not shown\n", list.unread);
  return {};
}

Outcome<std::size_t> cancel_in_partition(Session& session, const DelayedOptions& options,
                                         std::int32_t partition, const std::string& what) {
  constexpr int kSearchSeconds = 60;  // a search by id reads all waiting messages
  kafka::CancelDelayedRequest request;
  request.topic = options.topic;
  request.partition = partition;
  if (!options.cancel_id.empty()) request.id = Slice::copy_of(options.cancel_id);
  request.offset = options.cancel_offset;
  request.timeout_ms = (kSearchSeconds - 1) * 1000;
  std::random_device random;
  std::size_t total = 0;
  for (std::int32_t cancelled = kDelayedPerRequest; cancelled == kDelayedPerRequest;) {
    request.token = std::uniform_int_distribution<std::int64_t>(1)(random);
    const auto answer = session.run(session.client().ask_leader({options.topic, partition}, request, what,
                                                                kafka_client::Wait(request.timeout_ms)),
                                    what);
    if (!answer) return unexpected(answer.error());
    cancelled = answer->cancelled;
    total += static_cast<std::size_t>(cancelled);
  }
  return total;
}

Outcome<void> cancel_delayed(Io& io, Session& session, const DelayedOptions& options,
                             const OffsetRanges& partitions) {
  if (options.cancel_offset >= 0 && partitions.size() != 1)
    return failed(ExitCode::kUsage, "--cancel-offset needs one partition; give it with --partition");
  const std::string which = options.cancel_id.empty()
                                ? fmt::format("at offset {}", options.cancel_offset)
                                : fmt::format("with the id '{}'", printable(options.cancel_id));
  const std::string what = fmt::format("cancel the message {} in topic '{}'", which, options.topic);
  if (auto confirmed = confirm(io, what); !confirmed) return confirmed;
  std::size_t total = 0;
  for (const auto& [partition, range] : partitions) {
    const auto cancelled = cancel_in_partition(session, options, partition, what);
    if (!cancelled && total > 0)
      cli::print_notice(io.err, "cancelled {} in other partitions\n", count_of(total, "message"));
    if (!cancelled) return unexpected(cancelled.error());
    total += *cancelled;
  }
  if (options.json)
    print_json(io.out, {{"topic", options.topic}, {"cancelled", total}});
  else if (total > 0)
    fmt::print(io.out, "cancelled {}\n", count_of(total, "message"));
  if (total > 0) return {};
  return failed(
      ExitCode::kNotFound,
      fmt::format(
          "no message {} waits in topic '{}': it is delivered, was cancelled before, or never existed", which,
          options.topic));
}

Outcome<void> run_delayed(Io& io, Session& session, const DelayedOptions& options) {
  if (auto offered = session.run(session.client().require_kontiki("list delayed messages")); !offered)
    return offered;
  const auto partitions = log_ranges(session, options.topic, options.partitions);
  if (!partitions) return unexpected(partitions.error());
  const auto topic = session.topic(options.topic);
  if (!topic) return unexpected(topic.error());
  const std::string id = topic->id.value_or(Uuid()).text();
  if (!options.topic_id.empty() && options.topic_id != id)
    return failed(
        ExitCode::kNotFound,
        fmt::format(
            "topic '{}' has the id {}, not {}; it may have been deleted and created again, so list its messages anew",
            options.topic, id, printable(options.topic_id)));
  const bool cancels = !options.cancel_id.empty() || options.cancel_offset >= 0;
  return cancels ? cancel_delayed(io, session, options, *partitions)
                 : list_delayed(io, session, options, *partitions, id);
}

}  // namespace

void add_delayed_command(Syntax topic) {
  const Syntax command = topic.command(
      "delayed", "List or cancel the messages that wait in a topic with delivery.topic",
      "kontiki topic delayed orders-later\nkontiki topic delayed orders-later --cancel reminder-17");
  auto& options = runs_connected(command, run_delayed);
  command.name("TOPIC", options.topic, "name of the topic").required();
  command.ids("-p,--partition N", options.partitions, "only this partition; may be repeated");
  const cli::Flag count = command.number("-n,--count N", options.count, 0, 1'000'000,
                                         "list this many, the earliest first (default 100)");
  command
      .name("--cancel ID", options.cancel_id,
            "cancel the messages whose header x-opt-delivery-id has this value")
      .excludes(count);
  command
      .number("--cancel-offset N", options.cancel_offset, 0, Syntax::kLongMax,
              "cancel the message at this offset of one partition")
      .excludes(count);
  command.name("--topic-id ID", options.topic_id,
               "do nothing unless the topic still has this id, which --json shows");
  add_yes_flag(command);
  command.json(options.json);
}

}  // namespace kontiki::commands
