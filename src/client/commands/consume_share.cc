#include "client/commands/consume_share.h"

#include "client/connection/client.h"
#include "client/connection/routes.h"
#include "client/connection/silence.h"
#include "client/records/batch_reader.h"
#include "client/records/message_writer.h"
#include "client/records/record_format.h"
#include "client/records/share_consumer.h"
#include "client/requests/group_admin.h"
#include "client/requests/offsets.h"
#include "client/requests/settings.h"
#include "client/requests/share_admin.h"
#include "client/terminal/shell_command.h"
#include "client/terminal/times.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

namespace kontiki::client {
namespace {

constexpr int kExitReject = 65;  // EX_DATAERR of sysexits.h
constexpr int kExitNotExecutable = 126, kExitNoSuchCommand = 127;
constexpr std::uint64_t kShareBatchMax = 500;
constexpr std::size_t kKeyVariableBytesMax = 64u << 10;  // Linux limits a variable to 128 KiB

// By Kafka's default a new share group skips the messages that are already there. A work queue should not.
Outcome<void> prepare_share_group(Io& io, Routes& routes, const ConsumeOptions& options) {
  const std::string& group = options.share_group;
  const auto existing = GroupAdmin(routes).describe(group);
  if (existing && existing->is_share()) return {};
  if (existing)
    return failed(ExitCode::kRefused,
                  fmt::format("'{}' is a consumer group; use --group, or another name", group));
  if (existing.error().code != ExitCode::kNotFound) return unexpected(existing.error());
  const std::string name = "share.auto.offset.reset";
  auto settings = read_settings(routes, SettingsOf::kGroup, group);
  if (!settings) return unexpected(settings.error());
  const Setting& current = (*settings)[name];
  std::string start = options.from.kind == StartAt::Kind::kEnd ? "latest" : "earliest";
  if (current.is_own && !options.is_from_given) start = current.value;
  if (start != current.value)
    if (auto changed = change_settings(routes.client(), SettingsOf::kGroup, group, {{name, start}}); !changed)
      return changed;
  fmt::print(io.err, "kontiki: share group '{}' is new and starts at: {}\n", group, start);
  return await_setting(routes, SettingsOf::kGroup, group, name, start);
}

class ShareWorker {
 public:
  ShareWorker(Io& io, Routes& routes, const ConsumeOptions& options)
      : io_(io),
        routes_(routes),
        options_(options),
        consumer_(routes, options.share_group, options.topic),
        writer_(io, options.format, options.json) {}

  Outcome<void> run() {
    const auto log = options_.exit_at_end ? log_ranges(routes_, options_.topic) : OffsetRanges{};
    if (!log) return unexpected(log.error());
    Silence silence(routes_.client(), io_.err);
    auto checked_at = SteadyClock::now();
    while (!interrupted() && wanted() > 0) {
      // A command gets one message at a time, so that the others stay free for other workers.
      const auto all = consumer_.acquire(options_.exec.empty() ? static_cast<std::int32_t>(wanted()) : 1);
      if (!all) return unexpected(all.error());
      for (const Acquired& acquired : *all)
        if (auto handled = handle(acquired); !handled) return handled;
      if (handled_ == 0) silence.lasts();
      if (!options_.exit_at_end ||
          (!all->empty() && SteadyClock::now() - checked_at < std::chrono::seconds(1)))
        continue;
      checked_at = SteadyClock::now();
      const auto finished = has_group_finished(*log);
      if (!finished) return unexpected(finished.error());
      if (*finished) break;
    }
    return {};
  }

 private:
  std::uint64_t wanted() const {
    return options_.count == 0 ? kShareBatchMax : std::min(kShareBatchMax, options_.count - handled_);
  }

  Outcome<bool> has_group_finished(OffsetRanges left) {
    const auto offsets = share_offsets(routes_, options_.share_group);
    if (!offsets) return unexpected(offsets.error());
    for (const GroupOffset& one : *offsets)
      if (one.topic == options_.topic && one.offset >= left[one.partition].end) left.erase(one.partition);
    return left.empty();
  }

  Outcome<void> handle(const Acquired& acquired) {
    const std::uint64_t limit =
        options_.count == 0 ? std::numeric_limits<std::uint64_t>::max() : options_.count - handled_;
    if (limit == 0) return {};
    const auto fetched = read_batches(acquired.from, acquired.batches, limit, [&](std::int64_t offset) {
      return acquired.delivery_count(offset) > 0;
    });
    if (!fetched) return unexpected(fetched.error());
    handled_ += fetched->records.size();
    // Acquired offsets without a record are finished, too: compaction and transactions leave such gaps.
    OffsetRange done{acquired.ranges.front().first_offset, fetched->records.size() == limit
                                                               ? fetched->records.back().offset + 1
                                                               : acquired.ranges.back().last_offset + 1};
    for (const RecordView& record : fetched->records) {
      if (options_.exec.empty()) {
        if (auto written = writer_.write(record); !written) return written;
        continue;
      }
      settle(acquired, {done.begin, record.offset}, Verdict::kAccept);
      if (auto executed = execute(acquired, record); !executed) return executed;
      done.begin = record.offset + 1;
    }
    if (auto flushed = writer_.flush(); !flushed) return flushed;
    settle(acquired, done, Verdict::kAccept);
    return {};
  }

  Outcome<void> execute(const Acquired& acquired, const RecordView& record) {
    const OffsetRange offset{record.offset, record.offset + 1};
    std::string_view key = record.key.value_or("");
    if (key.size() > kKeyVariableBytesMax || key.contains('\0')) key = "";
    auto renewed_at = SteadyClock::now();
    bool is_locked = true;
    Outcome<void> membership;
    const auto keep_lock = [&] {
      if (membership) membership = consumer_.stay_member();
      if (!is_locked || SteadyClock::now() - renewed_at < consumer_.lock_duration() / 3) return;
      renewed_at = SteadyClock::now();
      is_locked = settle(acquired, offset, Verdict::kRenew);
    };
    const auto code = run_shell_command(
        options_.exec, writer_.formatted(record),
        {fmt::format("KONTIKI_TOPIC={}", record.topic), fmt::format("KONTIKI_PARTITION={}", record.partition),
         fmt::format("KONTIKI_OFFSET={}", record.offset), fmt::format("KONTIKI_KEY={}", key),
         fmt::format("KONTIKI_DELIVERY={}", acquired.delivery_count(record.offset))},
        keep_lock);
    if (!code) return unexpected(code.error());
    settle(acquired, offset,
           *code == 0             ? Verdict::kAccept
           : *code == kExitReject ? Verdict::kReject
                                  : Verdict::kRelease);
    if (*code != 0)
      fmt::print(io_.err, "kontiki: {} offset {} of partition {}: the command exited with {}\n",
                 *code == kExitReject ? "rejected" : "released", record.offset, record.partition, *code);
    // A mistyped command would use up the deliveries of every message in the queue.
    const bool has_run = *code != kExitNotExecutable && *code != kExitNoSuchCommand;
    has_ever_run_ |= has_run;
    if (!has_ever_run_)
      return failed(ExitCode::kUsage,
                    "the shell cannot run the command of --exec; check its name and permissions");
    return membership;
  }

  bool settle(const Acquired& acquired, OffsetRange offsets, Verdict verdict) {
    if (offsets.begin >= offsets.end) return true;
    const auto done = consumer_.acknowledge(acquired, offsets, verdict);
    if (!done) fmt::print(io_.err, "kontiki: {}; the message may be delivered again\n", done.error().message);
    return done.has_value();
  }

  Io& io_;
  Routes& routes_;
  const ConsumeOptions& options_;
  ShareConsumer consumer_;
  MessageWriter writer_;
  std::uint64_t handled_ = 0;
  bool has_ever_run_ = false;
};

}  // namespace

Outcome<void> consume_shared(Io& io, const ConsumeOptions& options) {
  if (options.from.kind != StartAt::Kind::kBeginning && options.from.kind != StartAt::Kind::kEnd)
    return failed(
        ExitCode::kUsage,
        "with --share, --from must be beginning or end; use `kontiki group reset-offsets` for other positions");
  const auto client = Client::connect(RD_KAFKA_CONSUMER, options.brokers);
  if (!client) return unexpected(client.error());
  Routes routes(**client, io.err);
  if (auto offered = require_share_groups(routes); !offered) return offered;
  if (auto exists = routes.load(options.topic); !exists) return exists;
  if (auto prepared = prepare_share_group(io, routes, options); !prepared) return prepared;
  catch_interrupts();
  return ShareWorker(io, routes, options).run();
}

}  // namespace kontiki::client
