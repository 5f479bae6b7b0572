// `kontiki dlq`: looks at dead letters, sends them back, or drops them. The start offsets of the share group
// "kontiki-dlq.<topic>" record which letters are done.
#include "client/commands/client_commands.h"
#include "client/commands/common_flags.h"
#include "client/connection/routes.h"
#include "client/records/batch_reader.h"
#include "client/records/dead_letter.h"
#include "client/records/message_writer.h"
#include "client/records/range_reader.h"
#include "client/records/record_format.h"
#include "client/records/sender.h"
#include "client/requests/group_admin.h"
#include "client/requests/offsets.h"
#include "client/requests/share_admin.h"
#include "client/terminal/json.h"
#include "client/terminal/table.h"
#include "client/terminal/times.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace kontiki::client {
namespace {

struct DlqOptions {
  std::string topic;
  std::vector<std::int32_t> partitions;  // empty: all
  std::uint64_t count = std::numeric_limits<std::uint64_t>::max();
  std::string reason;
  std::string target;       // empty: the origin of each letter
  std::int64_t rate = 100;  // letters a second
  bool drops = false;
  bool dry_run = false;
  bool json = false;
};

std::string dlq_group(const DlqOptions& options) {
  return "kontiki-dlq." + options.topic;
}

using LetterVisitor = std::function<Outcome<void>(const RecordView&, const DeadLetter&)>;

// Visits the letters that are not done and that the options select.
Outcome<void> visit_letters(Routes& routes, const DlqOptions& options, const LetterVisitor& visit) {
  auto ranges = log_ranges(routes, options.topic, options.partitions);
  if (!ranges) return unexpected(ranges.error());
  GroupAdmin admin(routes);
  const auto group = admin.describe(dlq_group(options));
  if (!group && group.error().code != ExitCode::kNotFound) return unexpected(group.error());
  const auto done = group ? admin.offsets(*group) : std::vector<GroupOffset>{};
  if (!done) return unexpected(done.error());
  for (const GroupOffset& one : *done)
    if (const auto range = ranges->find(one.partition); range != ranges->end() && one.topic == options.topic)
      range->second.begin = std::max(range->second.begin, one.offset);
  std::uint64_t left = options.count;
  // One partition after the other, so that --count selects the same letters in every command.
  for (const auto& range : *ranges) {
    if (left == 0 || interrupted()) break;
    auto read =
        read_ranges(routes.client(), options.topic, {range}, [&](const RecordView& record) -> Outcome<bool> {
          const DeadLetter letter = read_dead_letter(record);
          if (!letter.reason.contains(options.reason)) return true;
          if (const auto visited = visit(record, letter); !visited) return unexpected(visited.error());
          return --left > 0 && !interrupted();
        });
    if (!read) return read;
  }
  return {};
}

Outcome<void> list_letters(Io& io, Routes& routes, const DlqOptions& options) {
  constexpr std::size_t kReasonsMax = 1000;
  using Kind = std::pair<std::string, std::string>;  // origin and reason
  std::map<Kind, std::int64_t> counts;
  auto read = visit_letters(routes, options, [&](const RecordView&, const DeadLetter& letter) {
    const Kind kind{letter.origin.topic, letter.reason};
    ++counts[counts.size() < kReasonsMax || counts.contains(kind) ? kind : Kind{"", "(other reasons)"}];
    return Outcome<void>{};
  });
  if (!read) return read;
  std::multimap<std::int64_t, Kind, std::greater<>> most_first;
  for (const auto& [kind, count] : counts) most_first.emplace(count, kind);
  Table table({"messages", "from topic", "reason"});
  json::array all;
  for (const auto& [count, kind] : most_first) {
    table.add({std::to_string(count), or_dash(kind.first), or_dash(kind.second)});
    all.push_back({{"messages", count}, {"topic", kind.first}, {"reason", kind.second}});
  }
  print_rows(io.out, options.json, all, table, "no dead letters");
  return {};
}

Outcome<void> show_letters(Io& io, Routes& routes, const DlqOptions& options) {
  MessageWriter writer(io, "", true);
  return visit_letters(routes, options, [&](const RecordView& record, const DeadLetter& letter) {
    if (options.json) return writer.write(record);
    fmt::print(io.out, "partition {} offset {}, from {} [{}] offset {}: {}\n", record.partition,
               record.offset, or_dash(letter.origin.topic), number_text(letter.origin.partition),
               number_text(letter.offset), printable(or_dash(letter.reason)));
    if (record.key) fmt::print(io.out, "  key: {}\n", printable(std::string(*record.key)));
    fmt::print(io.out, "  value: {}\n",
               printable(std::string(record.value.value_or(letter.is_pointer ? "(not copied)" : "(null)"))));
    return Outcome<void>{};
  });
}

// Redrives or drops letters, and saves how far it has got.
class LetterMover {
 public:
  LetterMover(Routes& routes, const DlqOptions& options, Sender* sender)
      : routes_(routes), options_(options), sender_(sender) {}

  Outcome<void> take(const RecordView& record, const DeadLetter& letter) {
    constexpr std::size_t kUnsavedMax = 100;  // a crash repeats at most this many
    // The first save shows that saving works before anything is sent.
    if (record.partition != next_.partition) {
      if (auto saved = save(); !saved) return saved;
      next_ = {options_.topic, record.partition, record.offset, ""};
      if (auto saved = save(); !saved) return saved;
    }
    if (!options_.drops)
      if (const auto sent = send_back(record, letter); !sent)
        return failed(
            sent.error().code,
            fmt::format(
                "cannot redrive offset {0} of partition {1}: {2}; `kontiki dlq drop {3} -p {1} -n 1` skips it",
                record.offset, record.partition, sent.error().message, options_.topic));
    next_.offset = record.offset + 1;
    return ++taken_ - saved_ >= kUnsavedMax ? save() : Outcome<void>{};
  }

  Outcome<void> save() {
    if (!options_.dry_run && next_.offset >= 0)
      if (auto set = set_share_offsets(routes_, dlq_group(options_), {next_}); !set) return set;
    saved_ = taken_;
    return {};
  }

  std::size_t taken() const { return taken_; }

 private:
  Outcome<void> send_back(RecordView record, const DeadLetter& letter) {
    const std::string& target = options_.target.empty() ? letter.origin.topic : options_.target;
    if (target.empty()) return failed(ExitCode::kUsage, "its headers name no topic; give one with --to");
    const auto original = letter.is_pointer ? fetch_original(letter) : FetchedRecords{};
    if (!original) return unexpected(original.error());
    if (letter.is_pointer) record = original->records.front();
    // The consumer's lookup does not create a topic that is missing.
    if (routes_.topic(target) == nullptr)
      if (auto exists = routes_.load(target); !exists) return exists;
    const bool has_partition = target == letter.origin.topic &&
                               letter.origin.partition < std::ssize(routes_.topic(target)->partitions);
    record.topic = target;
    record.partition = has_partition ? letter.origin.partition : -1;
    record.timestamp_ms = -1;  // with its old time, retention might delete it unread
    std::erase_if(record.headers, [](const auto& header) { return is_dead_letter_header(header.first); });
    if (options_.dry_run) return {};
    std::this_thread::sleep_until(due_);
    due_ = SteadyClock::now() + std::chrono::nanoseconds(std::chrono::seconds(1)) / options_.rate;
    // One at a time: after a refusal, the saved offset is exactly that of the refused letter.
    sender_->send(record);
    return sender_->flush();
  }

  Outcome<FetchedRecords> fetch_original(const DeadLetter& letter) {
    if (const auto exists = routes_.load(letter.origin.topic); !exists) return unexpected(exists.error());
    auto fetched = fetch_first(routes_, letter.origin, {letter.offset, letter.offset + 1});
    if (fetched && fetched->records.empty())
      return failed(ExitCode::kNotFound, "its content was not copied, and the original is deleted");
    return fetched;
  }

  Routes& routes_;
  const DlqOptions& options_;
  Sender* sender_;  // null if nothing is sent
  GroupOffset next_{"", -1, -1, ""};
  std::size_t taken_ = 0;
  std::size_t saved_ = 0;
  SteadyClock::time_point due_;
};

Outcome<void> move_letters(Io& io, Routes& routes, const DlqOptions& options) {
  if (auto offered = require_share_groups(routes); !offered) return offered;
  if (options.drops && !options.dry_run)
    if (auto confirmed = confirm(io, "drop dead letters of topic " + options.topic); !confirmed)
      return confirmed;
  const auto sender = options.drops || options.dry_run ? std::unique_ptr<Sender>()
                                                       : Sender::connect("", {{"linger.ms", "0"}}, io.err);
  if (!sender) return unexpected(sender.error());
  catch_interrupts();
  LetterMover mover(routes, options, sender->get());
  const auto moved = visit_letters(routes, options, [&](const RecordView& record, const DeadLetter& letter) {
    return mover.take(record, letter);
  });
  const auto saved = mover.save();
  const char* verb = options.drops ? (options.dry_run ? "would drop" : "dropped")
                                   : (options.dry_run ? "would send back" : "sent back");
  if (options.json)
    print_json(io.out, {{"topic", options.topic}, {"dry_run", options.dry_run}, {"messages", mover.taken()}});
  else
    fmt::print(io.out, "{} {}\n", verb, count_of(mover.taken(), "dead letter"));
  return saved ? moved : saved;
}

DlqOptions& add_dlq_flags(Syntax command, Outcome<void> (*run)(Io&, Routes&, const DlqOptions&)) {
  auto& options = runs_connected(command, run, connect_reader);
  command.name("TOPIC", options.topic, "the dead-letter topic").required();
  command.ids("-p,--partition N", options.partitions, "only this partition; may be repeated");
  command.number("-n,--count N", options.count, 1, Syntax::kLongMax, "stop after this many letters");
  if (run == move_letters)
    command.boolean("--dry-run", options.dry_run, "count the letters and change nothing");
  command.json(options.json);
  return options;
}

}  // namespace

void add_dlq_commands(Syntax kontiki) {
  const Syntax dlq = kontiki.family("dlq", "List, show, send back and drop dead letters");
  add_dlq_flags(
      dlq.command("list", "Count the waiting dead letters by origin and reason", "kontiki dlq list dlq.jobs"),
      list_letters);
  const Syntax show = dlq.command("show", "Write the waiting dead letters",
                                  "kontiki dlq show dlq.jobs --reason timeout -n 10");
  show.text("--reason TEXT", add_dlq_flags(show, show_letters).reason,
            "only letters whose reason contains this text");
  const Syntax redrive = dlq.command("redrive", "Send dead letters back to their topics",
                                     "kontiki dlq redrive dlq.jobs --rate 10");
  auto& redriving = add_dlq_flags(redrive, move_letters);
  redrive.name("--to TOPIC", redriving.target, "send them to this topic instead");
  redrive.number("--rate N", redriving.rate, 1, 1'000'000, "send at most this many a second (default 100)");
  const Syntax drop = dlq.command("drop", "Mark dead letters as done without sending them",
                                  "kontiki dlq drop dlq.jobs -p 0 -n 1");
  add_dlq_flags(drop, move_letters).drops = true;
  add_yes_flag(drop);
}

}  // namespace kontiki::client
