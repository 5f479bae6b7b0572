// `kontiki bench`: measures a running cluster with one client and a temporary topic.
#include "base/prng.h"
#include "cli/units.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/sending/sender_choice.h"
#include "commands/terminal/shared.h"
#include "commands/topics/topic_command.h"
#include "kafka_client/settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

namespace kontiki::commands {
namespace {

struct BenchOptions {
  TopicToCreate topic{
      "", 6, -1, {{"retention.ms", "3600000"}}};  // frees the disk even if the command is killed
  std::int64_t message_bytes = 1024;
  std::int64_t bytes_max = 1 << 30;
  std::int64_t duration_ms = 5000;
  bool json = false;
};

struct Throughput {
  std::int64_t messages = 0;
  double seconds = 0;
};

double seconds_since(SteadyClock::time_point start) {
  return std::chrono::duration<double>(SteadyClock::now() - start).count();
}

class Bench {
 public:
  Bench(Io& io, Session& session, const BenchOptions& options, std::string topic)
      : io_(io),
        session_(session),
        options_(options),
        topic_(std::move(topic)),
        value_(static_cast<std::size_t>(options.message_bytes), '\0') {
    Prng prng(1);
    for (char& byte : value_) byte = static_cast<char>(prng.next());
  }

  Outcome<void> run() {
    const auto& [setting, value] = options_.topic.configs.front();
    if (auto known =
            session_.run(kafka_client::await_setting(session_.client(), kafka_client::SettingsOf::kTopic,
                                                     topic_, setting, value),
                         fmt::format("confirm {} of topic '{}'", setting, topic_));
        !known)
      return known;
    const auto topic = session_.topic(topic_);
    if (!topic) return unexpected(topic.error());
    replicas_ = topic->replication_factor();
    // Latency comes first, while the disks have no backlog.
    for (const auto phase : {&Bench::measure_latency, &Bench::measure_producing, &Bench::measure_consuming}) {
      if (auto measured = (this->*phase)(); !measured) return measured;
      if (interrupted()) return failed(ExitCode::kNotDelivered, "the measurement was interrupted");
    }
    print_figures();
    return {};
  }

 private:
  void send(Sender& sender, std::int32_t partition) {
    sender.send({topic_, partition, 0, -1, std::nullopt, value_, {}});
    sent_bytes_ += options_.message_bytes;
  }

  bool goes_on(SteadyClock::time_point start, std::int64_t bytes_max) const {
    return !interrupted() && sent_bytes_ < bytes_max &&
           SteadyClock::now() - start < std::chrono::milliseconds(options_.duration_ms);
  }

  // Sends a message to each partition, so that connecting is not measured.
  Outcome<std::unique_ptr<Sender>> warm_sender(std::int32_t linger_ms) {
    auto sender = connect_sender({.topic = topic_, .linger_ms = linger_ms}, io_.err);
    if (!sender) return sender;
    for (std::int32_t partition = 0; partition < options_.topic.partitions; ++partition)
      send(**sender, partition);
    if (const auto flushed = (*sender)->flush(); !flushed) return unexpected(flushed.error());
    return sender;
  }

  Outcome<void> measure_latency() {
    constexpr std::size_t kSamplesMax = 1'000'000;
    const auto sender = warm_sender(0);
    if (!sender) return unexpected(sender.error());
    const auto start = SteadyClock::now();
    do {
      const auto sent_at = SteadyClock::now();
      send(**sender, 0);
      if (auto flushed = (*sender)->flush(); !flushed) return flushed;
      latencies_ms_.push_back(seconds_since(sent_at) * 1000);
    } while (latencies_ms_.size() < kSamplesMax && goes_on(start, options_.bytes_max / 4));
    std::sort(latencies_ms_.begin(), latencies_ms_.end());
    return {};
  }

  Outcome<void> measure_producing() {
    const auto sender = warm_sender(5);
    if (!sender) return unexpected(sender.error());
    const auto start = SteadyClock::now();
    do {
      send(**sender, static_cast<std::int32_t>(produced_.messages++ % options_.topic.partitions));
    } while ((*sender)->failures() == 0 && goes_on(start, options_.bytes_max));
    auto flushed = (*sender)->flush();
    produced_.seconds = seconds_since(start);
    return flushed;
  }

  Outcome<void> measure_consuming() {
    const auto ranges = log_ranges(session_, topic_);
    if (!ranges) return unexpected(ranges.error());
    const auto client = Client::connect(RD_KAFKA_CONSUMER, "", {{"fetch.wait.max.ms", "100"}});
    if (!client) return unexpected(client.error());
    const TopicHandle topic(rd_kafka_topic_new((*client)->handle(), topic_.c_str(), nullptr));
    const Queue queue(rd_kafka_queue_new((*client)->handle()));
    const auto start = SteadyClock::now();
    std::int64_t all = 0;
    for (const auto& [partition, range] : *ranges) {
      all += range.end - range.begin;
      rd_kafka_consume_start_queue(topic.get(), partition, range.begin, queue.get());
    }
    const rd_kafka_resp_err_t error = count_messages(queue.get(), all);
    consumed_.seconds = seconds_since(start);
    for (const auto& [partition, range] : *ranges) rd_kafka_consume_stop(topic.get(), partition);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return {};
    return unexpected((*client)->failure(error, fmt::format("read topic '{}'", topic_)));
  }

  rd_kafka_resp_err_t count_messages(rd_kafka_queue_t* queue, std::int64_t all) {
    constexpr int kPollMs = 100, kSilentPollsMax = 300;
    for (int silent = 0; consumed_.messages < all && !interrupted(); ++silent) {
      if (silent == kSilentPollsMax) return RD_KAFKA_RESP_ERR__TIMED_OUT;
      const Message message(rd_kafka_consume_queue(queue, kPollMs));
      if (!message || exit_code_of(message->err) == ExitCode::kUnreachable) continue;
      if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) return message->err;
      ++consumed_.messages;
      silent = 0;
    }
    return RD_KAFKA_RESP_ERR_NO_ERROR;
  }

  void print_figures() const {
    json::object all{{"message_bytes", options_.message_bytes},
                     {"partitions", options_.topic.partitions},
                     {"replication_factor", replicas_}};
    std::string text = fmt::format(
        "messages of {}, {}, replication factor {}, acks=all\n", cli::size_text(options_.message_bytes),
        count_of(static_cast<std::size_t>(options_.topic.partitions), "partition"), replicas_);
    for (const auto& [name, phase] : {std::pair("produce", produced_), std::pair("consume", consumed_)}) {
      const double rate = static_cast<double>(phase.messages) / phase.seconds;
      all[name] = {{"messages", phase.messages}, {"seconds", phase.seconds}, {"messages_per_second", rate}};
      text += fmt::format("{}: {:.0f} messages/s, {:.1f} MB/s ({} messages in {:.1f} s)\n", name, rate,
                          rate * static_cast<double>(options_.message_bytes) / 1e6, phase.messages,
                          phase.seconds);
    }
    const double median = latencies_ms_[latencies_ms_.size() / 2],
                 p99 = latencies_ms_[latencies_ms_.size() * 99 / 100];
    all["latency"] = {{"messages", latencies_ms_.size()}, {"p50_ms", median}, {"p99_ms", p99}};
    if (options_.json) return print_json(io_.out, all);
    fmt::print(io_.out, "{}latency: {:.2f} ms median, {:.2f} ms p99 ({} messages, one at a time)\n", text,
               median, p99, latencies_ms_.size());
  }

  Io& io_;
  Session& session_;
  const BenchOptions& options_;
  const std::string topic_;
  std::string value_;
  std::size_t replicas_ = 0;
  std::int64_t sent_bytes_ = 0;
  std::vector<double> latencies_ms_;
  Throughput produced_;
  Throughput consumed_;
};

Outcome<void> run_bench(Io& io, Session& session, const BenchOptions& options) {
  if (options.message_bytes > 1'000'000) return failed(ExitCode::kUsage, "--size must be at most 1MB");
  if (auto confirmed = confirm(io, "put the cluster under full load"); !confirmed) return confirmed;
  TopicToCreate topic = options.topic;
  topic.name = fmt::format("kontiki-bench-{:08x}", std::random_device()());
  catch_interrupts();
  if (auto created = create_topic(session, topic); !created) return created;
  auto measured = Bench(io, session, options, topic.name).run();
  const auto deleted = delete_topic(session, topic.name);
  if (deleted) return measured;
  exit_with(io, measured);
  return failed(deleted.error().code,
                fmt::format("{}; run `kontiki topic delete {}`", deleted.error().message, topic.name));
}

}  // namespace

void add_bench_command(Syntax kontiki) {
  const Syntax command =
      kontiki.command("bench", "Measure throughput and latency of a cluster with a temporary topic",
                      "kontiki bench\nkontiki bench --size 100 --duration 30s --max-bytes 10GiB");
  auto& options = runs_connected(command, run_bench);
  command.size("--size BYTES", options.message_bytes, "size of a message (default 1KiB)");
  command.duration("--duration DURATION", options.duration_ms,
                   "length of each of the two phases that write (default 5s)");
  command.size("--max-bytes BYTES", options.bytes_max, "stop writing after this much (default 1GiB)");
  command.number("-p,--partitions N", options.topic.partitions, 1, 1000,
                 "partitions of the topic (default 6)");
  command.number("-r,--replication-factor N", options.topic.replication_factor, 1, Syntax::kIntMax,
                 "replicas of each partition (default: the brokers' default)");
  add_yes_flag(command);
  command.json(options.json);
}

}  // namespace kontiki::commands
