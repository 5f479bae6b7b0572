#include "commands/messages/produce_command.h"

#include "cli/notice.h"
#include "cli/units.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/messages/produce_delay.h"
#include "commands/messages/produce_effects.h"
#include "commands/messages/produce_job_batches.h"
#include "commands/messages/produce_keys.h"
#include "commands/sending/gapless_sender.h"
#include "commands/sending/key_router.h"
#include "commands/sending/sender_choice.h"
#include "kafka/job_headers.h"
#include "kafka_client/jobs/job_batch_fields.h"
#include "kafka_client/jobs/queues.h"
#include "kafka_client/jobs/unfinished_restore.h"
#include "records/json_record.h"

#include <fmt/format.h>

#include <string_view>
#include <unistd.h>
#include <utility>

namespace kontiki::commands {
namespace {

// Turns the lines of the input into records.
class LineParser {
 public:
  LineParser(Io& io, const ProduceOptions& options, IdleInputs& idle, std::int32_t partitions,
             bool has_batches)
      : io_(io),
        options_(options),
        partitions_(partitions),
        has_batches_(has_batches),
        is_json_(options.input == "json"),
        detects_(options.json && options.input.empty() && options.key_delimiter.empty()),
        idle_(idle) {}

  // None for a blank line between JSON records. The record is valid until the next call.
  Outcome<std::optional<RecordView>> parse(std::string_view line) {
    ++lines_;
    if (detects_) detect_json(line);
    has_only_returns_ = lines_ == 1 && !options_.keeps_cr && line.contains('\r');
    const bool is_blank = line.find_first_not_of(" \t") == line.npos;
    if (is_blank && is_json_) return std::nullopt;
    if (is_blank) idle_.note_blank_line(lines_);
    auto record = is_json_ ? json_.parse(line) : split(line);
    if (!record)
      return failed(ExitCode::kUsage,
                    fmt::format("line {} of the input is not a record: {}", lines_, record.error()));
    record->topic = options_.topic;
    if (options_.partition >= 0 || options_.repartitions) record->partition = options_.partition;
    has_folded_ |= record->partition >= partitions_;
    if (record->partition >= 0) record->partition %= partitions_;
    auto mistake = has_batches_ ? conflict_with_batch_flags(*record, options_) : std::nullopt;
    for (const auto& [name, value] : options_.headers) record->headers.emplace_back(name, value);
    if (has_batches_ && !mistake) mistake = mistake_in_batch_fields(*record);
    if (!has_batches_ && is_json_ && json_.names_batch() && idle_.first_uses() == nullptr)
      mistake = "the fields batch, after and when " + lacks_batches_text(options_.topic);
    if (options_.has_id && std::exchange(has_record_, true))
      mistake =
          "--unique-id names one job, so the queue would drop this line as a repeat; with --input json, "
          "each line can have its own \"unique_id\"";
    if (!mistake) mistake = idle_.check_headers(*record, is_json_ && json_.has_all_fields());
    if (mistake)
      return failed(ExitCode::kUsage, fmt::format("line {} of the input is wrong: {}", lines_, *mistake));
    if (has_batches_) may_be_flow_ |= !kafka_client::batch_fields_in(record->headers).is_empty();
    has_key_ |= record->key.has_value();
    return std::move(*record);
  }

  // The same input comes again. Its warnings do not.
  void rewind() {
    lines_ = 0;
    has_record_ = false;
    idle_.rewind();
  }
  bool has_batches() const { return has_batches_; }
  // How long the jobs wait for the next line, so that they are stored together. Requires has_batches().
  std::chrono::milliseconds gathering_time() {
    return std::chrono::seconds(may_be_flow_ || idle_.first_uses()->rules().has_batches ? 1 : 0);
  }

  void print_warnings() const {
    if (lines_ > 0 && !has_key_ && !options_.key_delimiter.empty())
      cli::print_notice(io_.err,
                        "kontiki: no message has a key, because no line contains the key delimiter '{}'\n",
                        options_.key_delimiter);
    if (has_only_returns_)
      cli::print_notice(
          io_.err,
          "kontiki: the input is one line with carriage returns in it; `tr '\\r' '\\n'` splits it\n");
    if (has_folded_)
      cli::print_notice(
          io_.err,
          "kontiki: topic '{}' has fewer partitions than the input, so partition numbers were taken modulo {}\n",
          options_.topic, partitions_);
  }

 private:
  // Scripts use --json for the summary while they send JSON documents as values. So only the exact output of
  // `consume --json` switches the input format. Such output that was edited gets a warning.
  void detect_json(std::string_view line) {
    const bool is_record = lines_ == 1 && json_.parse(line);
    if (!is_record && !line.contains("\"timestamp_ms\"")) return;
    detects_ = false;
    is_json_ = is_record && json_.has_all_fields();
    if (!is_json_)
      cli::print_notice(
          io_.err,
          "kontiki: each whole line is sent as a value; add --input json to read its fields as a record\n");
  }

  // A line without the delimiter is a message without a key.
  RecordView split(std::string_view line) const {
    const std::string& delimiter = options_.key_delimiter;
    const std::size_t at = delimiter.empty() ? line.npos : line.find(delimiter);
    if (at == line.npos) return {"", -1, -1, -1, std::nullopt, line, {}};
    return {"", -1, -1, -1, line.substr(0, at), line.substr(at + delimiter.size()), {}};
  }

  Io& io_;
  const ProduceOptions& options_;
  const std::int32_t partitions_;
  const bool has_batches_;
  bool is_json_;
  bool detects_;  // until the format is chosen or the warning is printed
  IdleInputs& idle_;
  records::JsonRecord json_;
  std::uint64_t lines_ = 0;
  bool has_record_ = false;
  bool has_key_ = false;
  bool may_be_flow_ = false;  // a line had a member or a follower
  bool has_folded_ = false;
  bool has_only_returns_ = false;  // as line ends
};

// The record has a key.
Outcome<void> place_by_key(RecordView& record, KeyRouter& router, SplitKeys& split) {
  if (record.partition >= 0) return record.value ? split.check_placed(record) : Outcome<void>();
  const auto partition = router.partition_of(record.key.value_or(""));
  if (!partition) return unexpected(partition.error());
  record.partition = *partition;
  return record.value ? Outcome<void>() : split.check_deletion();
}

// Fails if the input does, or if the rule for keys cannot be read.
Outcome<void> send_lines(Io& io, const ProduceOptions& options, Sender& sender, LineReader& lines,
                         LineParser& parser) {
  KeyRouter router(sender.session(), sender.topic());
  SplitKeys split(io, sender.session(), router, sender.topic());
  while (const auto line = lines.next()) {
    auto record = parser.parse(*line);
    if (!record) return unexpected(record.error());
    if (*record && (*record)->key && options.partition < 0)
      if (auto placed = place_by_key(**record, router, split); !placed) return placed;
    if (*record) sender.send(**record);
    // The jobs of a slow writer must not wait for the end of its input.
    if (parser.has_batches() && lines.pauses_for(parser.gathering_time())) sender.send_kept();
    if (sender.is_broken()) break;
  }
  if (lines.error()) return failed(ExitCode::kInputOutput, *lines.error());
  return {};
}

LineReader lines_to_produce(int input, const ProduceOptions& options) {
  return LineReader(input, options.keeps_cr ? LineReader::Bytes::kAll : LineReader::Bytes::kText,
                    options.json || options.input == "json" ? kJsonLineBytesMax : LineReader::kLineBytesMax);
}

// A file is read twice, so that a wrong line stores no part of a flow. A pipe cannot be.
Outcome<void> check_whole_file(int input, const ProduceOptions& options, LineParser& parser) {
  const off_t start = ::lseek(input, 0, SEEK_CUR);
  if (start < 0) return {};
  LineReader lines = lines_to_produce(input, options);
  while (const auto line = lines.next())
    if (const auto record = parser.parse(*line); !record) return unexpected(record.error());
  if (lines.error()) return failed(ExitCode::kInputOutput, *lines.error());
  parser.rewind();
  if (::lseek(input, start, SEEK_SET) == start) return {};
  return failed(ExitCode::kInputOutput, "cannot read the input a second time");
}

Outcome<void> check_is_queue(Io& io, const ProduceOptions& options, std::string_view flag) {
  const auto connected = Session::connect(options.brokers, io.err);
  if (!connected) return unexpected(connected.error());
  Session& session = **connected;
  const auto queue = session.wait(kafka_client::find_queue(session.client(), options.topic));
  if (queue) return {};
  if (queue.error().code != coro::Code::kNoTopic) return unexpected(session.failure(queue.error()));
  const auto restored = session.run(
      kafka_client::refuse_unfinished_restore(session.client(), options.topic, coro::Code::kBadRequest));
  if (!restored) return failed(ExitCode::kUsage, restored.error().message);
  return failed(ExitCode::kUsage,
                fmt::format("{1} needs a queue, and '{0}' is none; see `kontiki queue create {0} --adopt`",
                            options.topic, flag));
}

Outcome<void> produce_input(Io& io, const ProduceOptions& options) {
  const bool is_all = options.acks == "all" || options.acks == "-1";
  if (options.idempotent == true && !is_all)
    return failed(ExitCode::kUsage, fmt::format("--idempotent needs --acks all, not {}", options.acks));
  if (options.input == "json" && !options.key_delimiter.empty())
    return failed(ExitCode::kUsage, "--key-delimiter and --input json exclude each other");
  const auto file = options.file.empty() ? OpenFile() : open_input(options.file);
  if (!file) return unexpected(file.error());
  const SendOptions sending{.brokers = options.brokers,
                            .topic = options.topic,
                            .acks = static_cast<std::int16_t>(is_all ? -1 : std::stoi(options.acks)),
                            .is_idempotent = options.idempotent.value_or(is_all),
                            .compression = options.compression,
                            .timeout_ms = options.timeout_ms};
  warn_of_overruled_settings(io, sending);
  // The sender creates a missing topic, so the refusals come first.
  if (options.has_delay)
    if (auto delays = check_topic_delays(io, options); !delays) return delays;
  if (options.has_priority || options.has_id)
    if (auto found = check_is_queue(io, options, options.has_id ? "--unique-id" : "--priority"); !found)
      return found;
  IdleInputs idle(io, options);
  const Outcome<bool> has_batches = goes_to_batches(io, options, idle);
  if (!has_batches) return unexpected(has_batches.error());
  if (auto obeyed = idle.check_flags(); !obeyed) return obeyed;
  const auto connected =
      *has_batches ? connect_gapless_sender(sending, io.err) : connect_sender(sending, io.err);
  if (!connected) return unexpected(connected.error());
  Sender& sender = **connected;
  const TopicInfo& topic = sender.topic();
  if (const auto exists = choose_partitions(topic, {options.partition}); !exists)
    return unexpected(exists.error());

  catch_interrupts();  // Ctrl-C ends the input; the lines before it are still delivered
  const int input = *file ? fileno(file->get()) : io.in;
  LineReader lines = lines_to_produce(input, options);
  LineParser parser(io, options, idle, static_cast<std::int32_t>(topic.partitions.size()), *has_batches);
  auto read = *has_batches ? check_whole_file(input, options, parser) : Outcome<void>();
  if (read) read = send_lines(io, options, sender, lines, parser);
  if (!read) sender.drop_kept();
  auto flushed = sender.flush();
  parser.print_warnings();
  if (options.json) {
    json::object reasons;
    for (const auto& [error, of_error] : sender.failures_by_error())
      reasons[rd_kafka_err2name(error)] = of_error.count;
    print_json(io.out, {{"topic", options.topic},
                        {"delivered", sender.delivered()},
                        {"failed", sender.failures()},
                        {"reasons", reasons}});
  }
  if (read) return flushed;
  if (!flushed) return failed(flushed.error().code, flushed.error().message + "; " + read.error().message);
  return failed(read.error().code, fmt::format("{}; {} before it {} delivered", read.error().message,
                                               count_of(sender.delivered(), "message"),
                                               sender.delivered() == 1 ? "was" : "were"));
}

void add_timeout_flags(const Syntax& command, ProduceOptions& options) {
  const auto take = [&options](const std::string& text) -> Syntax::Taken {
    const auto ms = cli::parse_duration_ms(text, 1000);
    if (!ms) return unexpected(ms.error());
    if (*ms < 1 || *ms > Syntax::kIntMax) return unexpected("must be from 1ms to 24d");
    options.timeout_ms = static_cast<std::int32_t>(*ms);
    return {};
  };
  const cli::Flag timeout =
      command.on_value("--timeout TIME", take, "time limit for each message, retries included (default 30s)");
  command.number("-t,--timeout-ms N", options.timeout_ms, 1, Syntax::kIntMax, "the same in milliseconds")
      .excludes(timeout);
}

}  // namespace

int run_produce(Io& io, const ProduceOptions& options) {
  return exit_with(io, produce_input(io, options));
}

void add_produce_command(Syntax kontiki) {
  const Syntax command =
      kontiki.command("produce", "Send each line of the input as a message",
                      "echo hello | kontiki produce orders\n"
                      "echo '{\"key\":\"k\",\"value\":\"v\"}' | kontiki produce orders --input json\n"
                      "kontiki consume orders -e --json | kontiki produce orders-copy --json");
  auto& options = runs_on_cluster(command, run_produce);
  command.text("TOPIC", options.topic, "topic to send to").required();
  command.number("-p,--partition N", options.partition, 0, Syntax::kIntMax,
                 "partition (default: chosen by the key, or any)");
  const auto take_delimiter = [&options](const std::string& text) -> Syntax::Taken {
    options.key_delimiter = unescaped(text);
    if (options.key_delimiter.contains('\n')) return unexpected("must not contain a line end");
    return {};
  };
  command.on_value("-K,--key-delimiter TEXT", take_delimiter,
                   "split each line here into key and value; \\t is a tab");
  command
      .text("--input FORMAT", options.input,
            "lines (default), or json: objects with value, key, headers, timestamp_ms, partition")
      .one_of({"lines", "json"});
  command.boolean("--repartition", options.repartitions, "ignore the partitions that JSON input names");
  command.boolean("--keep-cr", options.keeps_cr, "keep carriage returns at line ends, and a byte-order mark");
  command
      .on_value("-H,--header NAME=VALUE", take_pair(options.headers),
                "add this header to every message; may be repeated")
      .repeated();
  add_delay_flag(command, options);
  const auto take_id = [&options](const std::string& id) -> Syntax::Taken {
    if (id.empty()) return unexpected("must not be empty");
    options.headers.emplace_back(kafka::kUniqueIdHeader, id);
    options.has_id = true;
    return {};
  };
  command.on_value("--id,--unique-id ID", take_id,
                   "the job's unique id; the queue drops a repeat, by default until the job has finished");
  const auto take_priority = [&options](const std::string& level) -> Syntax::Taken {
    if (!parse_priority(level)) return unexpected(fmt::format("must be {}", kPriorityForms));
    options.headers.emplace_back(kPriorityHeader, level);
    options.has_priority = true;
    return {};
  };
  command.on_value("--priority LEVEL", take_priority, "highest, high, normal, low or lowest; needs a queue");
  add_batch_flags(command, options);
  command.text("-z,--compression CODEC", options.compression, "none, gzip, snappy, lz4 or zstd")
      .one_of({"none", "gzip", "snappy", "lz4", "zstd"});
  command.text("-a,--acks ACKS", options.acks, "all (a majority has the message on disk), 1 or 0")
      .one_of({"all", "-1", "1", "0"});
  command.on_switch(
      "--idempotent,!--no-idempotent", [&options](bool is_on) { options.idempotent = is_on; },
      "prevent duplicates from retries (default with --acks all)");
  add_timeout_flags(command, options);
  command.path("-f,--file FILE", options.file, "read this file instead of standard input");
  command.boolean("--json", options.json,
                  "write the summary as JSON, and read the output of `consume --json` as records");
}

}  // namespace kontiki::commands
