#include "commands/messages/consume_command.h"

#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/connection/silence.h"
#include "commands/messages/consume_group.h"
#include "commands/messages/consume_share.h"
#include "commands/records/ends.h"
#include "commands/records/loss_watch.h"
#include "commands/records/message_decoder.h"
#include "commands/records/message_writer.h"
#include "commands/records/topic_watch.h"
#include "commands/workers/job_worker.h"

#include <fmt/format.h>

#include <charconv>
#include <map>
#include <optional>
#include <set>

namespace kontiki::commands {
namespace {

constexpr int kConsumePollMs = 100;
constexpr int kNewPartitionsWaitMs = 1000;

Outcome<std::vector<std::int64_t>> start_offsets(Client& client, const ConsumeOptions& options,
                                                 const std::vector<std::int32_t>& partitions) {
  const auto everywhere = [&](std::int64_t offset) {
    return std::vector<std::int64_t>(partitions.size(), offset);
  };
  switch (options.from.kind) {
    case StartAt::Kind::kBeginning:
      return everywhere(RD_KAFKA_OFFSET_BEGINNING);
    case StartAt::Kind::kEnd:
      return everywhere(RD_KAFKA_OFFSET_END);
    case StartAt::Kind::kOffset:
      return everywhere(options.from.value);
    case StartAt::Kind::kTail:
      return offsets_of_last(client, options.topic, partitions, options.from.value);
    case StartAt::Kind::kTimestamp: {
      // Where it is later than all there is, reading begins at this end, not where it will be in a moment.
      const auto ends = query_offsets(client, options.topic, partitions, OffsetKind::kLatest);
      auto starts = query_offsets_at(client, options.topic, partitions, options.from.value);
      for (std::size_t i = 0; starts && i < ends.size(); ++i)
        if ((*starts)[i] < 0 && ends[i] >= 0) (*starts)[i] = ends[i];
      return starts;
    }
  }
  return everywhere(RD_KAFKA_OFFSET_BEGINNING);
}

// The reading of one topic: librdkafka's simple consumer, all partitions into one queue.
class Reading {
 public:
  Reading(Io& io, Client& client, const ConsumeOptions& options)
      : io_(io),
        client_(client),
        options_(options),
        topic_(rd_kafka_topic_new(client.handle(), options.topic.c_str(), nullptr)),
        queue_(rd_kafka_queue_new(client.handle())),
        writer_(io, options.format, options.json) {}
  ~Reading() {
    for (const std::int32_t partition : started_) rd_kafka_consume_stop(topic_.get(), partition);
  }
  Reading(const Reading&) = delete;
  Reading& operator=(const Reading&) = delete;

  Outcome<void> start(const std::vector<std::int32_t>& partitions, const std::vector<std::int64_t>& offsets) {
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      if (rd_kafka_consume_start_queue(topic_.get(), partitions[i], offsets[i], queue_.get()) != 0) {
        return unexpected(
            client_.failure(rd_kafka_last_error(),
                            fmt::format("read partition {} of '{}'", partitions[i], options_.topic), need()));
      }
      started_.insert(partitions[i]);
    }
    if (options_.exit_at_end) stop_at_ends();
    return {};
  }

  // Until the count, the end, Ctrl-C or an error.
  Outcome<void> run(TopicWatch& watch) {
    auto done = read(watch);
    if (interrupted()) return done;
    if (const auto seen = watch.look_now(coro::kSecondUs); !seen) return unexpected(seen.error());
    return done;
  }

 private:
  kafka_client::Need need() const {
    return kafka_client::Need(kafka_client::AclOperation::kRead, options_.topic);
  }

  Outcome<void> read(TopicWatch& watch) {
    Progress progress(io_.err, "consumed");
    Silence silence(client_, io_.err);
    LossWatch losses(client_.session(), io_.err, options_.topic);
    while (!interrupted() && !is_complete()) {
      if (watch.is_due())
        if (const auto seen = watch.look(); !seen) return unexpected(seen.error());
      if (auto added = start_added_partitions(); !added) return added;
      if (!ends_ && options_.until_ms && wall_clock_ms() >= *options_.until_ms) stop_at_ends();
      const Message message(rd_kafka_consume_queue(queue_.get(), writer_.is_flushed() ? kConsumePollMs : 0));
      rd_kafka_poll(client_.handle(), 0);
      if (!message) {
        if (auto flushed = writer_.flush(); !flushed) return unless_interrupted(flushed);
        silence.lasts();
        if (losses.is_due())
          if (auto sound = losses.look(started_); !sound) return sound;
        continue;
      }
      if (auto sound = losses.note(*message); !sound) {
        if (auto flushed = writer_.flush(); !flushed) return flushed;
        return sound;
      }
      if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR || message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF)
        silence.ended();
      if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
        if (ends_) ends_->read(message->partition, message->offset);
        const RecordView record = view_of(*message);
        if (!is_in_time(record)) continue;
        const auto decoded = decoder_.decode(client_.session(), record);
        if (!decoded) return unless_interrupted(unexpected(decoded.error()));
        if (auto written = writer_.write(record, *decoded); !written) return unless_interrupted(written);
        progress.show(writer_.messages());
      } else if (auto noted = note(*message); !noted) {
        return noted;
      }
    }
    return unless_interrupted(writer_.flush());
  }

  Outcome<void> start_added_partitions() {
    if (ends_ || !options_.partitions.empty() || SteadyClock::now() < looked_at_ + kNewPartitionsPeriod)
      return {};
    const rd_kafka_metadata_t* found = nullptr;
    const auto error = rd_kafka_metadata(client_.handle(), 0, topic_.get(), &found, kNewPartitionsWaitMs);
    looked_at_ = SteadyClock::now();
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return {};  // Silence reports an outage
    const MetadataHandle metadata(found);
    const int count = metadata->topic_cnt == 1 ? metadata->topics[0].partition_cnt : 0;
    for (auto partition = static_cast<std::int32_t>(started_.size()); partition < count; ++partition)
      if (auto started = start({partition}, {RD_KAFKA_OFFSET_BEGINNING}); !started) return started;
    return {};
  }

  void stop_at_ends() {
    ends_.emplace(client_, options_.topic, std::vector(started_.begin(), started_.end()));
    for (const auto& [partition, offset] : idle_at_) ends_->read(partition, offset - 1);
  }

  // Producers set the timestamps, so they need not rise. With --until every message is checked against both bounds.
  bool is_in_time(const RecordView& record) const {
    if (!options_.until_ms) return true;
    const bool is_early =
        options_.from.kind == StartAt::Kind::kTimestamp && record.timestamp_ms < options_.from.value;
    return !is_early && record.timestamp_ms < *options_.until_ms;
  }

  // A signal also ends a write that waits for whoever reads the messages.
  Outcome<void> unless_interrupted(Outcome<void> written) {
    if (written || !interrupted()) return written;
    writer_.drop();
    return {};
  }

  bool is_complete() const {
    return (options_.count > 0 && writer_.messages() >= options_.count) ||
           (ends_ && ends_->reached() == started_);
  }

  // An event of the queue that is not a message. Trouble with brokers passes: librdkafka goes on trying.
  Outcome<void> note(const rd_kafka_message_t& event) {
    switch (event.err) {
      case RD_KAFKA_RESP_ERR__PARTITION_EOF:
        idle_at_[event.partition] = event.offset;
        if (ends_) ends_->reached(event.partition);
        return {};
      case RD_KAFKA_RESP_ERR__TRANSPORT:
      case RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN:
      case RD_KAFKA_RESP_ERR__TIMED_OUT:
        return {};
      case RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET:
      case RD_KAFKA_RESP_ERR_OFFSET_OUT_OF_RANGE:
        return unexpected(out_of_range(event.partition));
      default:
        return unexpected(Failure{exit_code_of(event.err),
                                  fmt::format("cannot read partition {} of topic '{}': {}", event.partition,
                                              options_.topic, describe(event.err, need()))});
    }
  }

  Failure out_of_range(std::int32_t partition) {
    const auto earliest = query_offsets(client_, options_.topic, {partition}, OffsetKind::kEarliest);
    const auto latest = query_offsets(client_, options_.topic, {partition}, OffsetKind::kLatest);
    if (earliest.front() < 0 || latest.front() < 0)
      return client_.failure(RD_KAFKA_RESP_ERR__TIMED_OUT,
                             fmt::format("read partition {} of topic '{}'", partition, options_.topic),
                             need());
    return {ExitCode::kNotFound,
            fmt::format("partition {} of topic '{}' does not have the offset to read from; it has {} to {}",
                        partition, options_.topic, earliest.front(), latest.front())};
  }

  Io& io_;
  Client& client_;
  const ConsumeOptions& options_;
  TopicHandle topic_;
  Queue queue_;
  std::set<std::int32_t> started_;
  std::map<std::int32_t, std::int64_t> idle_at_;            // the latest end that each partition has reached
  std::optional<Ends> ends_;                                // if it is to stop there
  SteadyClock::time_point looked_at_ = SteadyClock::now();  // for added partitions
  MessageWriter writer_;
  MessageDecoder decoder_{client_.session().client(), io_.err, options_.work.decodes};
};

}  // namespace

Outcome<StartAt> parse_start(std::string_view text) {
  using Kind = StartAt::Kind;
  if (text == "beginning") return StartAt{Kind::kBeginning, 0};
  if (text == "end") return StartAt{Kind::kEnd, 0};
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error == std::errc{} && end == text.data() + text.size()) {
    if (!text.starts_with('-')) return StartAt{Kind::kOffset, number};
    if (number < 0 && number >= -1'000'000'000) return StartAt{Kind::kTail, -number};
  }
  const auto ms = parse_time(text);
  if (ms) return StartAt{Kind::kTimestamp, *ms};
  if (text.starts_with('@')) return unexpected(ms.error());
  return failed(
      ExitCode::kUsage,
      fmt::format(
          "must be beginning, end, an offset, -N for the last N messages, or a time such as {}, not '{}'",
          kTimeForms, text));
}

int run_consume(Io& io, const ConsumeOptions& options) {
  if (auto checked = check_format(options.format); !checked) return fail(io, checked.error());
  if (!options.group.empty()) return run_consume_in_group(io, options);
  if (!options.share_group.empty()) return run_consume_shared(io, options);
  if (options.until_ms && options.from.kind == StartAt::Kind::kTimestamp &&
      *options.until_ms <= options.from.value)
    return fail(io, {ExitCode::kUsage, "--until must be later than --from"});
  auto client = Client::connect(RD_KAFKA_CONSUMER, options.brokers,
                                {{"enable.partition.eof", "true"},
                                 {"auto.offset.reset", "error"},
                                 {"fetch.wait.max.ms", "100"},
                                 {"fetch.error.backoff.ms", "50"},
                                 {"topic.metadata.refresh.fast.interval.ms", "50"}});
  if (!client) return fail(io, client.error());
  const auto info = (*client)->topic(options.topic);
  if (!info) return fail(io, info.error());
  const auto partitions = choose_partitions(*info, options.partitions);
  if (!partitions) return fail(io, partitions.error());
  TopicWatch watch((*client)->session(), options.topic);
  if (auto checked = (*client)->session().check_not_too_old(); !checked) return fail(io, checked.error());
  const auto offsets = start_offsets(**client, options, *partitions);
  if (!offsets) return fail(io, offsets.error());
  catch_interrupts();
  Reading reading(io, **client, options);
  if (auto started = reading.start(*partitions, *offsets); !started) return fail(io, started.error());
  if (auto done = reading.run(watch); !done) return fail(io, done.error());
  return 0;
}

void add_consume_command(Syntax kontiki) {
  const Syntax command =
      kontiki.command("consume", "Write the messages of a topic, alone or as a member of a group",
                      "kontiki consume orders --from -1h --until now\n"
                      "kontiki consume orders --group billing\n"
                      "kontiki consume jobs --share workers --exec ./work.sh");
  auto& options = runs_on_cluster(command, run_consume);
  command.text("TOPIC", options.topic, "topic to read").required();
  const auto partition =
      command.ids("-p,--partition N", options.partitions, "partition; may be repeated (default: all)");
  const auto take_start = [&options](const std::string& text) -> Syntax::Taken {
    const auto start = parse_start(text);
    if (!start) return unexpected(start.error().message);
    options.from = *start;
    options.is_from_given = true;
    return {};
  };
  command.on_value(
      "-o,--from WHERE", take_start,
      "beginning (default), end, an offset, -N for the last N messages of each partition, or a time");
  const auto until =
      command.on_value("--until TIME", take_time(options.until_ms),
                       fmt::format("write the messages before this time, then stop: {}", kTimeForms));
  const auto group =
      command
          .name(
              "-g,--group GROUP", options.group,
              "join this consumer group and commit; --from applies to partitions without a committed offset")
          .excludes(until);
  const auto share = command.name("--share GROUP", options.share_group,
                                  "join this share group: each message goes to one of its workers");
  share.excludes(group).excludes(until).excludes(partition);
  const auto exec =
      command
          .name(
              "--exec COMMAND", options.work.exec,
              "run this shell command with each message as its input; exit code 0 accepts, 65 rejects, others release")
          .needs(share);
  add_job_flags(command, exec, options.work);
  command
      .boolean(
          "--at-most-once", options.allows_pipe,
          "let --share write to a pipe: a message is finished once it is written, even if nobody reads it")
      .needs(share)
      .excludes(exec);
  command.number("-n,--count N", options.count, 1, Syntax::kLongMax, "stop after this many messages");
  command.boolean("-e,--exit-at-end", options.exit_at_end,
                  "stop after the messages that exist when the command starts");
  command.text("-f,--format FORMAT", options.format, kFormatHelp);
  command.boolean("--decode", options.work.decodes,
                  "write keys and values of Avro, Protobuf and JSON Schema as JSON");
  command.json(options.json);
}

}  // namespace kontiki::commands
