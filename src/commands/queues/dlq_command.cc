// `kontiki dlq`: looks at dead letters, sends them back, or drops them.
#include "base/printable.h"
#include "cli/notice.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/common/warn.h"
#include "commands/queues/selected_jobs.h"
#include "commands/records/message_writer.h"
#include "commands/terminal/shared.h"
#include "kafka_client/jobs/earlier_moves.h"
#include "kafka_client/jobs/error_counts.h"
#include "kafka_client/jobs/letters.h"
#include "kafka_client/jobs/queues.h"
#include "kafka_client/jobs/subscriptions.h"
#include "model/error_line.h"
#include "model/job_limits.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <ranges>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace kontiki::commands {
namespace {

using kafka::DeadLetter;
using kafka_client::Letters;
using LetterVisitor = std::function<Outcome<void>(const RecordView&, const DeadLetter&)>;

struct DlqOptions {
  std::string topic;
  std::vector<std::int32_t> partitions;            // empty: all
  std::vector<kafka_client::OffsetRange> offsets;  // empty: all; their partition is not set
  std::int64_t count = INT64_MAX;
  std::string reason;
  kafka_client::TextFilter text;
  bool is_grouped = false;
  kafka_client::LetterMove move;
  JobRate rate{.jobs = 100};
  bool json = false;
  // Only the letters of this queue count.
  std::optional<std::string> origin;
};

// The name of a queue stands for its own letters, unless the queue itself takes letters. The broker knows that.
DlqOptions with_letter_topic(Session& session, DlqOptions options) {
  const auto queue = session.wait(kafka_client::find_queue(session.client(), options.topic));
  if (!queue || queue->rules.dead_letter_topic.empty()) return options;
  Letters own(session.client(), options.topic, {.ranges = {{.last = 0}}});
  const auto opened = session.wait(own.open());
  if (!opened && opened.error().error == kafka::ErrorCode::kInvalidRequest)
    options.origin = std::exchange(options.topic, queue->rules.dead_letter_topic);
  return options;
}

template <auto kRun>
Outcome<void> run_on_letters(Io& io, Session& session, const DlqOptions& options) {
  return kRun(io, session, with_letter_topic(session, options));
}

// The brokers may create the topic for a letter that is on its way.
Outcome<TopicInfo> topic_of_letters(Session& session, const DlqOptions& options) {
  auto topic = session.topic(options.topic);
  if (topic || topic.error().code != ExitCode::kNotFound) return topic;
  const auto have_arrived =
      session.run(kafka_client::await_letters_to(session.client(), options.topic, options.origin));
  if (!have_arrived) return topic;
  topic = session.topic(options.topic);
  if (!topic && !*have_arrived)
    topic.error().message += fmt::format(
        ". Dead jobs wait for this topic; create it with `kontiki topic create {}`", options.topic);
  return topic;
}

Outcome<kafka_client::LetterChoice> letters_chosen(Session& session, const DlqOptions& options) {
  const auto topic = topic_of_letters(session, options);
  if (!topic) return unexpected(topic.error());
  kafka_client::LetterChoice choice{
      .ranges = options.offsets, .words = options.reason, .origin = options.origin, .text = options.text};
  if (options.offsets.empty()) {
    for (const std::int32_t partition : options.partitions) choice.ranges.push_back({.partition = partition});
    return choice;
  }
  if (options.partitions.size() != 1 && topic->partitions.size() > 1)
    return failed(
        ExitCode::kUsage,
        fmt::format("topic '{}' has several partitions, so --offset needs one --partition", options.topic));
  for (kafka_client::OffsetRange& range : choice.ranges)
    range.partition = options.partitions.empty() ? 0 : options.partitions.back();
  return choice;
}

void warn_of_lost_letters(Io& io, const Letters& letters, const std::string& topic) {
  if (letters.lost().count() > 0) cli::print_notice(io.err, "kontiki: {}\n", letters.lost().warning(topic));
  if (letters.without_value() > 0)
    cli::print_notice(io.err, "kontiki: the filter left out {} without a copy of the job\n",
                      count_of(static_cast<std::size_t>(letters.without_value()), "dead letter"));
}

Outcome<void> visit_letters(Io& io, Session& session, const DlqOptions& options, const LetterVisitor& visit) {
  const auto choice = letters_chosen(session, options);
  if (!choice) return unexpected(choice.error());
  Letters letters(session.client(), options.topic, *choice);
  if (auto opened = session.run(letters.open()); !opened) return opened;
  for (std::int64_t left = options.count; left > 0 && !letters.is_over() && !interrupted();) {
    const auto some = session.run(letters.read(std::min(left, Letters::kStepMax)));
    if (!some) return unexpected(some.error());
    for (const Letters::Letter& letter : *some)
      if (auto visited = visit(*letter.record, letter.facts); !visited) return visited;
    left -= std::ssize(*some);
  }
  warn_of_lost_letters(io, letters, options.topic);
  if (letters.has_late_letters())
    cli::print_notice(io.err, "kontiki: the list is incomplete: {}\n", kafka_client::kLateLetters);
  return {};
}

Outcome<void> list_letters(Io& io, Session& session, const DlqOptions& options) {
  constexpr std::size_t kReasonsMax = 1000;
  using kafka_client::ErrorCounts;
  ErrorCounts counts(options.is_grouped || !options.json ? ErrorCounts::By::kPattern
                                                         : ErrorCounts::By::kError);
  std::int64_t others = 0;
  std::size_t plain = 0;
  auto read = visit_letters(io, session, options, [&](const RecordView&, const DeadLetter& letter) {
    if (letter.topic.empty() && letter.reason.empty()) {
      ++plain;
      return Outcome<void>{};
    }
    counts.add(letter.reason, 1, letter.topic, std::nullopt, error_place(letter.output));
    ++others;
    return Outcome<void>{};
  });
  if (!read) return read;
  // Among letters, a message without their headers is a letter too, since a redrive stops at it.
  if (plain > 0 && others > 0) {
    counts.add("", static_cast<std::int64_t>(plain), "", std::nullopt, error_place(""));
    others += static_cast<std::int64_t>(plain);
  } else if (plain > 0) {
    cli::print_notice(io.err, "kontiki: left out {} without the headers of a dead letter\n",
                      count_of(plain, "message"));
  }
  std::vector<ErrorCounts::Row> rows = counts.most_frequent(kReasonsMax);
  for (const ErrorCounts::Row& row : rows) others -= row.count;
  if (others > 0) rows.push_back({.text = "(other reasons)", .count = others});
  Table table({"messages", "from topic", "reason"});
  json::array all;
  for (const ErrorCounts::Row& row : rows) {
    table.add({std::to_string(row.count), or_dash(row.origin), or_dash(kontiki::printable(row.text))});
    all.push_back({{"messages", row.count}, {"topic", row.origin}, {"reason", row.text}});
  }
  print_rows(io.out, options.json, all, table, "no dead letters");
  return {};
}

Outcome<void> show_letters(Io& io, Session& session, const DlqOptions& options) {
  MessageWriter writer(io, "", true);
  const auto topics = session.run(session.client().all_topics());
  if (!topics) return unexpected(topics.error());
  std::map<std::string, Uuid> ids;
  for (const kafka_client::TopicRef& topic : *topics) ids[topic->name.value_or("")] = topic->topic_id;
  return visit_letters(io, session, options, [&](const RecordView& record, const DeadLetter& letter) {
    if (options.json) return writer.write(record);
    fmt::print(io.out, "partition {} offset {}, from {} [{}] offset {}: {}\n", record.partition,
               record.offset, printable(or_dash(letter.topic)), number_text(letter.partition),
               number_text(letter.offset), printable(or_dash(letter.reason)));
    if (letter.cause != letter.reason) fmt::print(io.out, "  cause: {}\n", printable(letter.cause));
    if (!letter.first_topic.empty())
      fmt::print(io.out, "  failed first in: {}\n", printable(letter.first_topic));
    if (letter.redrives > 0) fmt::print(io.out, "  redrives: {}\n", letter.redrives);
    if (record.key) fmt::print(io.out, "  key: {}\n", printable(std::string(*record.key)));
    const auto id = ids.find(letter.topic);
    const bool is_earlier = letter.topic_id && id != ids.end() && id->second != *letter.topic_id;
    if (is_earlier && !letter.is_pointer) fmt::print(io.out, "  origin: an earlier topic of that name\n");
    const char* missing = !letter.is_pointer ? "(null)"
                          : is_earlier ? "(not copied; the original was in an earlier topic of that name)"
                                       : "(not copied)";
    fmt::print(io.out, "  value: {}\n", printable(std::string(record.value.value_or(missing))));
    if (!letter.output.empty()) fmt::print(io.out, "  output:\n");
    for (const auto line : std::views::split(letter.output, '\n'))
      fmt::print(io.out, "    {}\n", printable(std::string(line.begin(), line.end())));
    return Outcome<void>{};
  });
}

Outcome<void> refused_letter(const Letters::Refusal& refusal, bool drops) {
  using enum kafka::ErrorCode;
  const bool lacks_target = refusal.error == kInvalidTopicException;
  const bool is_unfit = refusal.error == kInvalidRecord || refusal.error == kMessageTooLarge;
  return failed(lacks_target ? ExitCode::kUsage
                : is_unfit   ? ExitCode::kNotDelivered
                             : refused("", refusal.error).code,
                fmt::format("cannot {} offset {} of partition {}: {}{}; `{}` skips it",
                            drops ? "drop" : "redrive", refusal.offset, refusal.partition, refusal.why,
                            lacks_target ? "; give one with --to" : "", refusal.skip_command));
}

Outcome<void> move_at_rate(Session& session, const DlqOptions& options, Letters& letters) {
  constexpr std::int64_t kRequestsPerSecond = 20;
  const bool is_paced = !options.move.drops && !options.move.is_dry_run;
  const std::int64_t at_once =
      is_paced ? std::max<std::int64_t>(
                     options.rate.jobs * std::int64_t{1000} / options.rate.per_ms / kRequestsPerSecond, 1)
               : Letters::kStepMax;
  do {
    const auto began = std::chrono::steady_clock::now();
    const std::int64_t before = letters.moved();
    auto moved = session.run(letters.move(options.move, std::min(at_once, options.count - before)));
    if (letters.refusal()) return refused_letter(*letters.refusal(), options.move.drops);
    if (!moved || letters.is_over() || letters.moved() >= options.count) return moved;
    const auto due = began + std::chrono::microseconds(std::chrono::milliseconds(options.rate.per_ms)) *
                                 (letters.moved() - before) / options.rate.jobs;
    while (is_paced && !interrupted() && std::chrono::steady_clock::now() < due)
      std::this_thread::sleep_until(
          std::min(due, std::chrono::steady_clock::now() + std::chrono::milliseconds(200)));
  } while (!interrupted());
  return {};
}

// Only a profile asks. The letters are open already, so those that arrive during the question stay.
Outcome<void> confirm_drop(Io& io, Session& session, DlqOptions options, kafka_client::LetterChoice choice,
                           const Letters& opened) {
  if (!options.move.drops || options.move.is_dry_run || client_config().profile.empty()) return {};
  options.move.is_dry_run = true;
  choice.ranges = opened.ranges();
  Letters counted(session.client(), options.topic, std::move(choice));
  if (!opened.is_over()) {
    if (auto done = session.run(counted.open()); !done) return done;
    if (auto done = move_at_rate(session, options, counted); !done) return done;
  }
  return confirm(
      io, fmt::format("drop {} of topic {}",
                      count_of(static_cast<std::size_t>(counted.moved()), "dead letter"), options.topic));
}

Outcome<void> move_letters(Io& io, Session& session, const DlqOptions& options) {
  const kafka_client::LetterMove& how = options.move;
  const auto choice = letters_chosen(session, options);
  if (!choice) return unexpected(choice.error());
  Letters letters(session.client(), options.topic, *choice);
  if (auto opened = session.run(letters.open()); !opened) return opened;
  if (auto confirmed = confirm_drop(io, session, options, *choice, letters); !confirmed) return confirmed;
  if (auto prepared = session.run(letters.prepare(how)); !prepared) return prepared;
  if (!how.drops && how.target.empty() && !letters.is_over())
    print_warning(io, session.wait(kafka_client::redrive_warning(session.client(), options.topic)));
  catch_interrupts();
  auto moved = move_at_rate(session, options, letters);
  const bool has_reached_count = letters.moved() >= options.count;
  if (auto continued = session.run(letters.continue_flows(how)); moved) moved = std::move(continued);
  warn_of_lost_letters(io, letters, options.topic);
  const char* verb = how.drops ? (how.is_dry_run ? "would drop" : "dropped")
                               : (how.is_dry_run ? "would send back" : "sent back");
  if (options.json)
    print_json(io.out, {{"topic", options.topic},
                        {"dry_run", how.is_dry_run},
                        {"messages", letters.moved()},
                        {"expired", letters.expired()}});
  else
    fmt::print(io.out, "{} {}\n", verb, count_of(static_cast<std::size_t>(letters.moved()), "dead letter"));
  if (letters.expired() > 0)
    cli::print_notice(
        io.err, "kontiki: {}; --with-expired sends such letters back, and `kontiki dlq drop` drops them\n",
        kafka_client::expired_letters_text(letters.expired()));
  const bool is_late = letters.has_late_letters() && !has_reached_count;
  if (letters.flows().kept() > 0) {
    if (moved && !is_late) return failed(ExitCode::kRefused, letters.flows().kept_text());
    cli::print_notice(io.err, "kontiki: {}\n", letters.flows().kept_text());
  }
  if (moved && is_late)
    return failed(
        ExitCode::kNotDelivered,
        fmt::format("the {} is incomplete: {}", how.drops ? "drop" : "redrive", kafka_client::kLateLetters));
  return moved;
}

Syntax::Take take_letter_offsets(std::vector<kafka_client::OffsetRange>& into) {
  return [&into](const std::string& text) -> Syntax::Taken {
    const char* const end = text.data() + text.size();
    kafka_client::OffsetRange range;
    auto read = std::from_chars(text.data(), end, range.first);
    range.last = range.first;
    if (read.ec == std::errc{} && read.ptr != end && *read.ptr == '-')
      read = std::from_chars(read.ptr + 1, end, range.last);
    if (read.ec != std::errc{} || read.ptr != end || range.first < 0 || range.last < range.first)
      return unexpected("must be an offset, or two rising ones such as 10-19");
    into.push_back(range);
    return {};
  };
}

Syntax::Take take_letter_rate(JobRate& into) {
  return [&into](const std::string& text) -> Syntax::Taken {
    const auto rate = parse_job_rate(text.contains('/') ? text : text + "/s");
    if (!rate || !rate->is_set()) return unexpected("must be a number a second, or such as 10/s, 5/m or 2/h");
    into = *rate;
    return {};
  };
}

template <auto kRun>
DlqOptions& add_dlq_flags(Syntax command) {
  auto& options = runs_connected(command, run_on_letters<kRun>);
  command.name("TOPIC", options.topic, "the dead-letter topic, or a queue for its own letters").required();
  command.ids("-p,--partition N", options.partitions, "only this partition; may be repeated");
  command
      .on_value("--offset N[-M]", take_letter_offsets(options.offsets),
                "only the letters at these offsets; may be repeated")
      .repeated();
  const auto take_reason = [&options](const std::string& text) -> Syntax::Taken {
    options.reason = text;
    return {};
  };
  // An empty variable in a script must not choose all letters.
  const auto take_some_reason = [take_reason](const std::string& text) -> Syntax::Taken {
    if (text.empty()) return unexpected("must not be empty");
    return take_reason(text);
  };
  command.on_value("--reason TEXT",
                   kRun == move_letters ? Syntax::Take(take_some_reason) : Syntax::Take(take_reason),
                   "only letters whose reason contains this text, or is listed as it");
  add_text_filter_flags(command, options.text);
  if (kRun == list_letters)
    command.boolean("--grouped", options.is_grouped,
                    "group similar reasons in the JSON too, as the table does");
  command.number("-n,--count N", options.count, 1, Syntax::kLongMax, "stop after this many letters");
  if (kRun == move_letters)
    command.boolean("--dry-run", options.move.is_dry_run, "count the letters and change nothing");
  command.json(options.json);
  return options;
}

}  // namespace

void add_dlq_commands(Syntax kontiki) {
  const Syntax dlq = kontiki.family("dlq", "List, show, send back and drop dead letters");
  add_dlq_flags<list_letters>(dlq.command("list", "Count the waiting dead letters by origin and reason",
                                          "kontiki dlq list dlq.jobs"));
  add_dlq_flags<show_letters>(dlq.command("show", "Write the waiting dead letters",
                                          "kontiki dlq show dlq.jobs --reason timeout -n 10"));
  const Syntax redrive = dlq.command("redrive", "Send dead letters back to their topics",
                                     "kontiki dlq redrive dlq.jobs --rate 10/s\n"
                                     "kontiki dlq redrive dlq.jobs --reason timeout");
  auto& redriving = add_dlq_flags<move_letters>(redrive);
  redriving.move.passes_followers = true;
  redrive.name("--to TOPIC", redriving.move.target, "send them to this topic instead");
  redrive.boolean("--with-expired", redriving.move.with_expired, "also run the jobs whose ttl is over");
  redrive.boolean("--from-start", redriving.move.from_start,
                  "drop the saved steps of the jobs, so that all run again");
  redrive.on_value("--rate RATE", take_letter_rate(redriving.rate), "send at most so many (default 100/s)");
  const Syntax drop = dlq.command("drop", "Mark dead letters as done without sending them",
                                  "kontiki dlq drop dlq.jobs -p 0 --offset 17");
  add_dlq_flags<move_letters>(drop).move.drops = true;
  add_yes_flag(drop);
}

}  // namespace kontiki::commands
