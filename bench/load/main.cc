// kontiki_bench: the load generator and the measure of the machine's limits. Prints one JSON object;
// bench/run.py calls it, and a person can.
#include "cli/command.h"
#include "clock.h"
#include "driver.h"
#include "light.h"
#include "limits.h"
#include "load.h"
#include "toolkit/client_config.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <cstdio>
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::bench {
namespace {

struct LoadCommand {
  LoadOptions options;
  std::vector<std::string> settings;

  void define(CLI::App& app) {
    define_queue(app);
    define_run(app);
    define_load(app);
    define_reading(app);
  }

  void define_light(CLI::App& app) {
    app.add_option("--driver", options.driver, "which protocol: kafka, redis, nats");
    define_topic(app);
    define_run(app);
    app.add_option("--set", settings, "of redis: wait=REPLICAS or waitaof=REPLICAS");
    app.add_option("--batch", options.batch_messages, "messages of a request");
    app.add_option("--window", options.queue.window, "requests under way, of each producer");
    app.add_option("--consumers", options.consumers, "each reads one partition, from its end");
    app.add_option("--behind", options.behind,
                   "a consumer reads the last so many messages of its partition instead, again and again");
    app.add_flag("--once", options.reads_once, "or once, and the run ends with the last consumer")
        ->needs("--behind");
    app.add_option("--threads", options.threads, "they share the connections")->check(CLI::PositiveNumber);
  }

  void define_topic(CLI::App& app) {
    app.add_option("-b,--servers", options.queue.servers, "HOST:PORT,...")->required();
    app.add_option("--topic", options.topic);
    app.add_option("-p,--partitions", options.partitions);
    app.add_option("-r,--replicas", options.replicas);
  }

  void define_run(CLI::App& app) {
    app.add_flag("--create,!--no-create", options.creates,
                 "create the topic if it is missing, and wait for it");
    app.add_option("--producers", options.producers);
    app.add_option("--size", options.message_bytes, "bytes of a message");
    app.add_option("--messages", options.messages, "end when each producer has sent so many");
    app.add_option("--warmup", options.warmup_seconds, "seconds before the time that counts");
    app.add_option("--seconds", options.seconds, "the time that counts");
    app.add_option("--drain", options.drain_seconds, "seconds to wait for answers at the end");
    app.add_option("--watch", options.watched,
                   "processes whose CPU, memory and disk writes are measured beside");
  }

  void define_queue(CLI::App& app) {
    DriverOptions& queue = options.queue;
    app.add_option("--driver", options.driver,
                   fmt::format("which queue: {}", fmt::join(driver_names(), ", ")));
    define_topic(app);
    app.add_option("--acks", queue.acks, "all, 1 or 0");
    app.add_option("--compression", queue.compression);
    app.add_option("--batch-bytes", queue.batch_bytes, "largest batch");
    app.add_option("--linger-ms", queue.linger_ms, "how long a batch waits for more");
    app.add_option("--set", settings,
                   "KEY=VALUE: a setting of the driver's own; may be given again. kafka: producers' "
                   "settings of librdkafka, or consumers' as consumer.KEY");
  }

  void define_load(CLI::App& app) {
    app.add_flag("--release-odd", options.queue.releases_odd,
                 "workers release the messages with odd offsets (kafka only)");
    app.add_flag("--ids", options.queue.has_ids, "messages have the ids job-0, job-1 and so on (kafka only)");
    app.add_option("--keys", options.queue.keys, "so many keys in turn (kafka only); 0: none");
    app.add_option("--transaction", options.queue.transaction,
                   "messages of each transaction (kafka only), one after the other; 0: none");
    app.add_option("--priority", options.queue.priorities, "messages have these levels in turn (kafka only)");
    app.add_option("--due-at-ms", options.queue.due_at_ms,
                   "messages have a header with this due time, since 1970 (kafka only)");
    app.add_option("--due-within-ms", options.queue.due_within_ms, "or a random one of so many from then on");
    app.add_option("--window", options.queue.window, "messages outstanding at most, of each producer");
    app.add_option(
        "--rate", options.rate,
        "messages per second of all producers (open loop); 0: as many as the window lets through (closed)");
    app.add_option("--kill", options.kill, "kill -9 this process in between");
    app.add_option("--volley", options.volley,
                   "partitions that get a message at that moment, beside the load: when it is acknowledged, "
                   "the partition takes messages again")
        ->delimiter(',');
    app.add_option("--kill-after", options.kill_seconds, "after so many seconds of the time that counts");
  }

  void define_reading(CLI::App& app) {
    app.add_option("--consumers", options.consumers, "they share the partitions");
    app.add_option(
        "--take", options.take,
        "consumers are workers: they compete for the messages of one partition, hold so many at most, "
        "and acknowledge them");
    app.add_flag("--rounds", options.rounds,
                 "a message counts as acknowledged only when a consumer has it, too");
    app.add_flag("--from-beginning", options.from_beginning, "read what is there already");
    app.add_option("--read-bytes", options.read_bytes,
                   "end when all consumers together have so much payload");
  }

  int run(LoadResult (*client)(const LoadOptions&)) {
    read_settings();
    fmt::print("{}\n", report(options, client(options)));
    return 0;
  }

  int create_topic() {
    read_settings();
    const std::int64_t begin = now_ns();
    make_driver(options.driver, options.queue)
        ->create_topic(options.topic, options.partitions, options.replicas);
    fmt::print("{{\"seconds\":{}}}\n", static_cast<double>(now_ns() - begin) / 1e9);
    return 0;
  }

 private:
  void read_settings() {
    for (const std::string& setting : settings) {
      const auto at = setting.find('=');
      if (at == setting.npos) fail(fmt::format("--set wants KEY=VALUE, not '{}'", setting));
      options.queue.settings[setting.substr(0, at)] = setting.substr(at + 1);
    }
  }
};

}  // namespace
}  // namespace kontiki::bench

int main(int argc, char** argv) {
  CLI::App app("Load for message queues, and the limits of this machine; results as JSON");
  app.require_subcommand(1);
  kontiki::bench::LoadCommand load;
  CLI::App* creating = app.add_subcommand("topic", "create a topic and wait until all of it takes messages");
  load.define_queue(*creating);
  CLI::App* loading = app.add_subcommand("load", "produce, consume, and tell how fast");
  load.define(*loading);
  CLI::App* light = app.add_subcommand(
      "light", "the same with ready-made requests; each producer and consumer is a connection");
  load.define_light(*light);
  kontiki::bench::LimitOptions limits;
  CLI::App* measuring = app.add_subcommand("limits", "measure what disk, memory and loopback can do");
  measuring->add_option("--folder", limits.folder, "on the file system to measure");
  measuring->add_option("--seconds", limits.seconds, "of each measurement");
  CLI::App* tls = app.add_subcommand("tls", "measure the CPU time that OpenSSL adds to a bare stream");
  tls->add_option("--seconds", limits.seconds, "with TLS, and as many without");
  CLI11_PARSE(app, argc, argv);
  // As the client commands do, for brokers that want TLS or a login.
  if (const char* path = std::getenv("KONTIKI_CLIENT_CONFIG")) {
    auto config = kontiki::toolkit::read_client_config(path);
    if (!config) kontiki::bench::fail(config.error());
    kontiki::toolkit::set_client_config(std::move(*config));
  }
  if (loading->parsed()) return load.run(kontiki::bench::run_load);
  if (light->parsed()) return load.run(kontiki::bench::run_light);
  if (creating->parsed()) return load.create_topic();
  if (tls->parsed()) {
    fmt::print("{}\n", report(measure_tls_overhead(limits)));
    return 0;
  }
  fmt::print("{}\n", report(measure_limits(limits)));
  return 0;
}
