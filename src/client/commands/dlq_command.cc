// `kontiki dlq`: looks at dead letters, sends them back, or drops them. The start offsets of the share group
// "kontiki-dlq.<topic>" record which letters are done.
#include "client/commands/client_commands.h"
#include "client/commands/common_flags.h"
#include "client/connection/routes.h"
#include "client/records/message_writer.h"
#include "client/records/range_reader.h"
#include "client/records/record_format.h"
#include "client/requests/group_admin.h"
#include "client/requests/offsets.h"
#include "client/requests/queue_admin.h"
#include "client/requests/share_admin.h"
#include "client/requests/topic_ids.h"
#include "client/terminal/json.h"
#include "client/terminal/table.h"
#include "client/terminal/times.h"
#include "kafka/dead_letter.h"
#include "kafka/messages/redrive_dead_letters.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <string>
#include <thread>
#include <utility>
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

using kafka::DeadLetter;
using LetterVisitor = std::function<Outcome<void>(const RecordView&, const DeadLetter&)>;

// The coordinator knows the group only if this command has made it, so the leaders are asked where they can tell.
Outcome<void> skip_done_letters(Routes& routes, const std::string& topic, OffsetRanges& ranges) {
  const std::string name = kafka::redrive_group(topic);
  const auto asks_leaders = has_queue_requests(routes);
  if (!asks_leaders) return unexpected(asks_leaders.error());
  if (*asks_leaders) {
    std::set<TopicPartition> partitions;
    for (const auto& [partition, range] : ranges) partitions.insert({topic, partition});
    const auto starts = share_starts(routes, name, std::move(partitions));
    if (!starts) return unexpected(starts.error());
    for (const auto& [at, start] : *starts)
      ranges[at.partition].begin = std::max(ranges[at.partition].begin, start);
    return {};
  }
  GroupAdmin admin(routes);
  const auto group = admin.describe(name);
  if (!group && group.error().code != ExitCode::kNotFound) return unexpected(group.error());
  const auto done = group ? admin.offsets(*group) : std::vector<GroupOffset>{};
  if (!done) return unexpected(done.error());
  for (const GroupOffset& one : *done)
    if (const auto range = ranges.find(one.partition); range != ranges.end() && one.topic == topic)
      range->second.begin = std::max(range->second.begin, one.offset);
  return {};
}

// Visits the letters that are not done and that the options select.
Outcome<void> visit_letters(Routes& routes, const DlqOptions& options, const LetterVisitor& visit) {
  auto ranges = log_ranges(routes, options.topic, options.partitions);
  if (!ranges) return unexpected(ranges.error());
  if (auto skipped = skip_done_letters(routes, options.topic, *ranges); !skipped) return skipped;
  std::uint64_t left = options.count;
  // One partition after the other, so that --count selects the same letters in every command.
  for (const auto& range : *ranges) {
    if (left == 0 || interrupted()) break;
    auto read =
        read_ranges(routes.client(), options.topic, {range}, [&](const RecordView& record) -> Outcome<bool> {
          const DeadLetter letter = kafka::read_dead_letter(record.headers, record.key || record.value);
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
    const Kind kind{letter.topic, letter.reason};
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
  const auto ids = read_topic_ids(routes);
  if (!ids) return unexpected(ids.error());
  return visit_letters(routes, options, [&](const RecordView& record, const DeadLetter& letter) {
    if (options.json) return writer.write(record);
    fmt::print(io.out, "partition {} offset {}, from {} [{}] offset {}: {}\n", record.partition,
               record.offset, or_dash(letter.topic), number_text(letter.partition),
               number_text(letter.offset), printable(or_dash(letter.reason)));
    if (record.key) fmt::print(io.out, "  key: {}\n", printable(std::string(*record.key)));
    const auto id = ids->find(letter.topic);
    const bool is_earlier = letter.topic_id && id != ids->end() && id->second != *letter.topic_id;
    const char* missing = !letter.is_pointer ? "(null)"
                          : is_earlier ? "(not copied; the original was in an earlier topic of that name)"
                                       : "(not copied)";
    fmt::print(io.out, "  value: {}\n", printable(std::string(record.value.value_or(missing))));
    return Outcome<void>{};
  });
}

// Has the brokers redrive or drop letters, a few at a time. A request names the offset at which its letters end, so
// it can be repeated.
class LetterMover {
 public:
  LetterMover(Routes& routes, const DlqOptions& options) : routes_(routes), options_(options) {}

  Outcome<void> take(const RecordView& record) {
    constexpr std::int64_t kAtOnceMax = 500;
    constexpr std::int64_t kRequestsPerSecond = 20;
    if (record.partition != partition_)
      if (auto moved = flush(); !moved) return moved;
    partition_ = record.partition;
    offsets_.push_back(record.offset);
    const std::int64_t at_once =
        is_paced() ? std::min(options_.rate / kRequestsPerSecond, kAtOnceMax) : kAtOnceMax;
    return std::ssize(offsets_) >= at_once ? flush() : Outcome<void>{};
  }

  Outcome<void> flush() {
    const std::vector<std::int64_t> offsets = std::exchange(offsets_, {});
    if (offsets.empty()) return {};
    if (is_paced()) {
      std::this_thread::sleep_until(due_);
      due_ =
          SteadyClock::now() + std::chrono::nanoseconds(std::chrono::seconds(offsets.size())) / options_.rate;
    }
    kafka::RedriveDeadLettersRequest request;
    request.topic = options_.topic;
    request.partition = partition_;
    request.end_offset = offsets.back() + 1;
    request.drops = options_.drops;
    request.target_topic = options_.target;
    request.validate_only = options_.dry_run;
    request.validate_from = offsets.front();
    kafka::RedriveDeadLettersResponse last;
    const std::string what =
        fmt::format("{} dead letters of topic '{}'", options_.drops ? "drop" : "redrive", options_.topic);
    auto asked =
        at_leader(routes_, {options_.topic, partition_}, what, [&](const BrokerInfo& leader) -> Answered {
          auto answer = routes_.to(leader).call(request, 0);
          if (!answer) return std::nullopt;
          last = std::move(*answer);
          request.validate_from = std::max(request.validate_from, last.next_offset);
          return last.refused_offset >= 0 ? kafka::ErrorCode::kNone : last.error_code;
        });
    taken_ +=
        static_cast<std::size_t>(std::ranges::lower_bound(offsets, request.validate_from) - offsets.begin());
    return asked && last.refused_offset >= 0 ? refusal(last) : asked;
  }

  std::size_t taken() const { return taken_; }

 private:
  bool is_paced() const { return !options_.drops && !options_.dry_run; }

  Outcome<void> refusal(const kafka::RedriveDeadLettersResponse& answer) const {
    using enum kafka::ErrorCode;
    const bool lacks_target = answer.error_code == kInvalidTopicException;
    const bool is_unfit = answer.error_code == kInvalidRecord || answer.error_code == kMessageTooLarge;
    return failed(
        lacks_target ? ExitCode::kUsage
        : is_unfit   ? ExitCode::kNotDelivered
                     : refused("", answer.error_code).code,
        fmt::format(
            "cannot redrive offset {0} of partition {1}: {2}{3}; `kontiki dlq drop {4} -p {1} -n 1` skips it",
            answer.refused_offset, partition_, answer.error_message,
            lacks_target ? "; give one with --to" : "", options_.topic));
  }

  Routes& routes_;
  const DlqOptions& options_;
  std::int32_t partition_ = -1;
  std::vector<std::int64_t> offsets_;  // of the next request
  std::size_t taken_ = 0;
  SteadyClock::time_point due_;
};

Outcome<void> move_letters(Io& io, Routes& routes, const DlqOptions& options) {
  if (auto offered = require_queue_requests(routes); !offered) return offered;
  if (options.drops && !options.dry_run)
    if (auto confirmed = confirm(io, "drop dead letters of topic " + options.topic); !confirmed)
      return confirmed;
  // This makes the group known to `kontiki group`, and fails while somebody consumes with it.
  if (!options.dry_run) {
    if (auto exists = routes.load(options.topic); !exists) return exists;
    if (auto made = set_share_offsets(routes, kafka::redrive_group(options.topic), {}); !made) return made;
  }
  catch_interrupts();
  LetterMover mover(routes, options);
  auto moved = visit_letters(routes, options,
                             [&](const RecordView& record, const DeadLetter&) { return mover.take(record); });
  if (moved && !interrupted()) moved = mover.flush();
  const char* verb = options.drops ? (options.dry_run ? "would drop" : "dropped")
                                   : (options.dry_run ? "would send back" : "sent back");
  if (options.json)
    print_json(io.out, {{"topic", options.topic}, {"dry_run", options.dry_run}, {"messages", mover.taken()}});
  else
    fmt::print(io.out, "{} {}\n", verb, count_of(mover.taken(), "dead letter"));
  return moved;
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
