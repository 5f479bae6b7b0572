#include "server/server.h"

#include "base/check.h"
#include "base/log.h"
#include "broker/broker.h"
#include "broker/cluster/identity.h"
#include "calendar/zone.h"
#include "cli/notice.h"
#include "cli/version.h"
#include "env/loopback.h"
#include "http/pages.h"
#include "mirror/puller.h"
#include "posix/asio_executor.h"
#include "posix/batch_scheduling.h"
#include "posix/call_filter.h"
#include "posix/disk/data_folder.h"
#include "posix/disk/posix_disk.h"
#include "posix/machine_share.h"
#include "posix/network/asio_network.h"
#include "posix/posix_clock.h"
#include "posix/signal_wait.h"
#include "posix/spare_memory.h"
#include "posix/workers.h"
#include "server/audit_log.h"
#include "server/backup_watch.h"
#include "server/broker_time.h"
#include "server/bucket_store.h"
#include "server/console_provider.h"
#include "server/http_port.h"
#include "server/local_clients.h"
#include "server/mirror_options.h"
#include "server/providers.h"
#include "server/reload.h"
#include "server/server_networks.h"
#include "server/service_watch.h"
#include "server/shared_flags.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <random>
#include <sys/resource.h>
#include <sys/stat.h>
#include <thread>
#include <unistd.h>
#include <utility>
#include <vector>

namespace kontiki::server {
namespace {

constexpr std::size_t kShardsDefaultMax = 64;
constexpr std::uint64_t kMemoryPerShard = 512u << 20;  // at least; see kWalBytesMinPerShard
constexpr std::int64_t kSecondUs = 1'000'000;
constexpr std::int64_t kMinuteUs = 60 * kSecondUs;
constexpr std::int64_t kHourUs = 60 * kMinuteUs;
constexpr std::int64_t kCertificatesUs = 10 * kSecondUs;
constexpr std::uint64_t kLowDiskShare = 10;  // less than one part in so many is worth a warning
// Of write-ahead log that is not in segments yet, which is in memory as well: of all shards together, and the
// least of one. A smaller log costs more flushes of segments where there are many partitions.
constexpr std::size_t kWalBytes = 256u << 20;
constexpr std::size_t kWalBytesMinPerShard = 64u << 20;
constexpr std::size_t kWalFiles = 4;
constexpr std::size_t kReadCacheBytes = 256U << 20;  // of all shards together
constexpr std::size_t kOwnFiles = 512;               // logs, other brokers, the operator's pages
constexpr std::size_t kOwnFilesPerShard = 512;       // segments that are kept open, and other brokers

// Every connection and open segment takes a descriptor; the soft limit is often 1024 for no reason of ours.
void raise_descriptor_limit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  if (setrlimit(RLIMIT_NOFILE, &limit) != 0)
    log(LogLevel::kWarning, "cannot raise the limit of open files (ulimit -n)");
}

struct Descriptors {
  std::size_t all = std::numeric_limits<std::size_t>::max();
  // Not for clients: the broker must always be able to open its own files, since running out of descriptors
  // there is the end of it.
  std::size_t own = 0;
};
Descriptors descriptors(std::size_t shards) {
  Descriptors out;
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY)
    out.all = static_cast<std::size_t>(limit.rlim_cur);
  out.own = std::min(out.all / 2, kOwnFiles + kOwnFilesPerShard * shards);
  return out;
}

std::size_t connections_max(std::size_t wanted, const Descriptors& files) {
  const std::size_t left = files.all - files.own;
  if (wanted <= left) return wanted;
  log(LogLevel::kWarning, "the limit of {} open files (ulimit -n) leaves room for {} connections, not {}",
      files.all, left, wanted);
  return left;
}

std::size_t default_shards() {
  const posix::MachineShare share = posix::share_of_this_process();
  return std::clamp<std::size_t>(share.memory_bytes / kMemoryPerShard, 1,
                                 std::min(share.processors, kShardsDefaultMax));
}

// The folder's own number of shards rules, so that a machine with other cores can serve it.
std::size_t shard_count(env::Disk& disk, const ServerConfig& config) {
  if (config.shards != 0) return config.shards;
  const auto identity = broker::read_identity(disk, config.data_dir);
  const std::size_t possible = default_shards();
  if (!identity || !*identity) return possible;
  const std::size_t shards = (*identity)->shards;
  if (shards < possible)
    log(LogLevel::kInfo,
        "the data folder keeps its number of shards, {}, and this machine has room for {}. \"Move to a larger "
        "machine\" in docs/run/operating.md says how to use them",
        shards, possible);
  return shards;
}

broker::BrokerOptions broker_options(const ServerConfig& config, std::size_t shards) {
  const Descriptors files = descriptors(shards);
  broker::BrokerOptions options = static_cast<const broker::BrokerOptions&>(config);
  options.set_log_level = set_log_level;
  options.shared_flags = shared_flags_of(config);
  std::error_code no_folder;  // the log names commands with this path, which the operator runs elsewhere
  if (const auto whole = std::filesystem::canonical(config.data_dir, no_folder);
      !no_folder && !config.data_dir.starts_with('/'))
    options.data_dir = whole.string();
  options.node.may_found = !config.joins;
  if (!config.users_file.empty()) {
    auto users = read_users(config.users_file);
    if (!users) fatal(Reason::kUsage, users.error());
    options.users = std::move(*users);
  }
  options.node.storage.wal_bytes_max =
      std::max(at_most_an_eighth_of_memory(kWalBytes) / shards, kWalBytesMinPerShard);
  options.node.storage.wal_file_bytes = options.node.storage.wal_bytes_max / kWalFiles;
  options.node.storage.read_cache_bytes = at_most_an_eighth_of_memory(4 * kReadCacheBytes) / 4 / shards;
  options.node.storage.open_files_max =
      std::min(options.node.storage.open_files_max, files.own / (2 * shards));
  options.limits.connections_max = connections_max(config.limits.connections_max, files);
  options.connections_possible = files.all - files.own;
  std::random_device random;
  options.seed = (static_cast<std::uint64_t>(random()) << 32) | random();
  return options;
}

// `spare_files`: descriptors that neither the broker nor its Kafka clients need.
gateway::Options gateway_options(const ServerConfig& config, std::size_t spare_files) {
  constexpr std::size_t kFilesPerRequest = 4;  // its own, and connections to other brokers
  constexpr std::size_t kRequestsMin = 32;
  gateway::Options options;
  options.is_open = config.http_open;
  options.local_clients = local_clients_of(config);
  options.needs_login = !config.users_file.empty();
  options.needs_tls = !config.client_tls.certificate.empty();
  options.is_read_only = config.http_read_only;
  options.sqs_accepts_unenforced = config.sqs_accept_unenforced;
  options.requests_max = std::clamp(spare_files / kFilesPerRequest, kRequestsMin, options.requests_max);
  options.memory_bytes = at_most_an_eighth_of_memory(2 * options.memory_bytes) / 2;
  options.clients_have_tls = options.needs_tls && !config.only_external_log_in;
  options.clients_log_in = options.needs_login && !config.only_external_log_in;
  options.version = cli::kVersion;
  return options;
}

http::ProcessFacts process_facts() {
  http::ProcessFacts facts{.version = cli::kVersion};
  std::uint64_t pages = 0;
  std::uint64_t resident_pages = 0;
  std::ifstream statm("/proc/self/statm");
  statm >> pages >> resident_pages;
  facts.resident_bytes = resident_pages * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  facts.virtual_bytes = pages * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  facts.open_files_max = static_cast<std::uint64_t>(sysconf(_SC_OPEN_MAX));
  std::error_code ignored;  // no /proc: the number stays 0
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd", ignored)) {
    static_cast<void>(entry);
    ++facts.open_files;
  }
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  constexpr double kMicro = 1e-6;
  facts.cpu_seconds = static_cast<double>(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
                      static_cast<double>(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) * kMicro;
  return facts;
}

// Before the broker serves, and once it is on its way to its end: nothing acknowledged is lost then, at any
// moment. Whoever waits for a slow disk can so go away, also as the first process of a container, for which a
// signal without a handler does nothing.
void end_at_once(int) {
  std::_Exit(0);
}
void end_at_signals() {
  for (const int number : {SIGINT, SIGTERM}) std::signal(number, end_at_once);
}
// A client that hangs up is not our end, nor is whoever wants a log to be opened anew. SIGHUP has a meaning later.
void ignore_signals() {
  for (const int number : {SIGPIPE, SIGHUP, SIGUSR1, SIGUSR2}) std::signal(number, SIG_IGN);
}

// One process: the real environment, the broker on it, the operator's pages beside it.
class Server {
 public:
  explicit Server(const ServerConfig& config)
      : config_(config),
        folder_(open_folder(config)),
        networks_(config),
        disk_(std::max<std::size_t>(2, shard_count_before_open())) {
    const std::size_t shards = shard_count(disk_, config_);
    for (std::size_t i = 0; i < shards; ++i) executors_.push_back(std::make_unique<posix::AsioExecutor>());
  }

  [[noreturn]] void run() {
    started_us_ = clock_.monotonic_us();
    open_bucket();
    open_access();
    start_http();
    std::vector<env::Executor*> executors;
    for (auto& executor : executors_) executors.push_back(executor.get());
    broker::BrokerOptions options = broker_options(config_, executors.size());
    options.access = access_;
    options.tier.store = bucket_.get();
    auto broker = broker::Broker::start(
        clock_, disk_, networks_.peers(), executors, std::move(options),
        {&networks_.clients(), &networks_.external_clients(), [this] { return networks_.new_for_peers(); }});
    if (!broker) fatal(broker.error().reason, broker.error().message);
    broker_ = std::move(*broker);
    broker_time_.follow(broker_->clock());
    if (providers_) providers_->start();
    show_pages();
    http_->open(*broker_);
    puller_.emplace(mirror_executor_, broker_time_, networks_.plain(), networks_.peers(), *broker_,
                    mirror_options(config_, http_workers_));
    mirror_executor_.start("mirror");
    if (!config_.backups.place.empty()) {
      backups_.emplace(config_.backups, *broker_, networks_.peers(), clock_);
      executors_[0]->post([this] { look_after_backups(); });
    }
    reload_.emplace(config_, networks_, *broker_);
    signals_ = std::make_unique<posix::SignalWait>(
        *executors_[0], [this](int number) { number == SIGHUP ? reload() : stop(); });
    executors_[0]->post([this] { service_->look(); });
    executors_[0]->schedule(kSecondUs, [this] { look_after_memory(); });
    executors_[0]->post([this] { look_after_scheduling(); });
    executors_[0]->post([this] { look_after_disk(); });
    executors_[0]->post([this] { look_after_certificates(); });
    if (!config_.users_file.empty()) executors_[0]->post([this] { look_after_users(); });
    for (auto& executor : executors_) executor->post([this] { spare_memory_.serve_this_thread(); });
    for (std::size_t i = 1; i < executors_.size(); ++i) executors_[i]->start(fmt::format("shard-{}", i));
    executors_[0]->run();
    for (std::size_t i = 1; i < executors_.size(); ++i) executors_[i]->join();
    signals_.reset();
    http_->end();
    mirror_executor_.stop();
    mirror_executor_.join();
    puller_.reset();
    // The thread of the backups may still use the broker.
    if (!backups_) broker_.reset();
    audit_.reset();
    log(LogLevel::kInfo, "stopped");
    // Destructors would wait for a name service that may be silent, and removals of large files.
    std::_Exit(0);
  }

 private:
  static posix::DataFolder open_folder(const ServerConfig& config) {
    auto folder = posix::DataFolder::open(config.data_dir);
    if (!folder && folder.error().reason == Reason::kDataNotWritable)
      folder.error().message += fmt::format(" The broker runs as user {}.", ::geteuid());
    if (!folder) fatal(folder.error().reason, folder.error().message);
    return std::move(*folder);
  }

  std::size_t shard_count_before_open() const {
    return config_.shards != 0 ? config_.shards : default_shards();
  }

  void open_bucket() {
    if (config_.tier_bucket.empty()) return;
    auto store = BucketStore::open(config_.tier_bucket, config_.backups.access);
    if (!store) fatal(Reason::kUsage, store.error().message);
    bucket_ = std::move(*store);
  }

  void open_access() {
    if (config_.oauth.is_on()) {
      providers_.emplace(config_, disk_);
      access_.check_token = std::bind_front(&Providers::check, &*providers_);
      access_.report_keys = std::bind_front(&Providers::report, &*providers_);
      if (config_.oauth.console.is_on()) console_provider_.emplace(config_.oauth, *providers_);
    }
    if (config_.audit_file.empty()) return;
    audit_.emplace(config_.audit_file, config_.node_id, clock_);
    access_.audit = std::bind_front(&AuditLog::add, &*audit_);
  }

  void reload() {
    if (providers_) providers_->read_again();
    if (audit_) audit_->open_again();
    reload_->begin();
  }

  // On a thread of its own, and before the logs are read: who asks whether the process lives must not wait for a disk.
  void start_http() {
    const Descriptors files = descriptors(executors_.size());
    const std::size_t spare_files =
        files.all - files.own - std::min(files.all - files.own, config_.limits.connections_max);
    gateway::Options options = gateway_options(config_, spare_files);
    options.check_token = access_.check_token;
    if (console_provider_) options.sign_in = console_provider_->options();
    options.audit = access_.audit;
    options.run_aside = std::bind_front(&posix::Workers::add_revocable, &http_workers_);
    http_.emplace(executors_.size(), clock_);
    const auto server =
        http_->start(networks_.http(), config_.http, networks_.peers(), broker_time_, options);
    if (!server) {
      fatal(server.error() == env::NetworkError::kAddressInUse ? Reason::kPortInUse : Reason::kUsage,
            fmt::format(
                "Cannot listen on --http {}: {}. Choose another address or end the process that has it.",
                config_.http.text(), env::to_string(server.error())));
    }
  }

  void show_pages() {
    http::Views views = http::views_of(*broker_);
    service_.emplace(
        *broker_, [readiness = views.readiness] { return readiness().sentence; }, [this] { say_ready(); });
    views.process = [this] {
      http::ProcessFacts facts = process_facts();
      if (const auto space = disk_.space(config_.data_dir)) {
        facts.disk_total_bytes = space->total_bytes;
        facts.disk_free_bytes = space->usable_bytes;
      }
      facts.started_ms = started_wall_ms_;
      facts.certificate_days = networks_.certificate_days();
      if (backups_) facts.backups = {config_.backups.every_ms, backups_->age_ms()};
      if (providers_)
        for (const sasl::KeysReport& one : providers_->report())
          facts.providers.push_back({one.issuer, one.keys, one.failures});
      return facts;
    };
    // The gateway stops before the broker.
    views.readiness = [this, of_broker = std::move(views.readiness)] {
      return stopping_ ? http::while_stopping() : of_broker();
    };
    http_->pages().open(*executors_[0], http::pages(std::move(views), clock_));
  }

  void look_after_memory() {
    spare_memory_.second_passed(posix::AsioNetwork::transferred_bytes());
    executors_[0]->schedule(kSecondUs, [this] { look_after_memory(); });
  }

  void look_after_scheduling() {
    scheduling_.look(posix::AsioNetwork::receives());
    executors_[0]->schedule(posix::BatchScheduling::kLookUs, [this] { look_after_scheduling(); });
  }

  void look_after_disk() {
    const auto space = disk_.space(config_.data_dir);
    const bool is_low = space && space->usable_bytes < space->total_bytes / kLowDiskShare;
    if (is_low)
      log(LogLevel::kWarning,
          "{} MiB are free at {}, less than a tenth. A broker takes no messages when its disk is nearly full: "
          "delete topics, or lower their retention.ms or retention.bytes",
          space->usable_bytes >> 20, config_.data_dir);
    executors_[0]->schedule(is_low ? kHourUs : kMinuteUs, [this] { look_after_disk(); });
  }

  void look_after_certificates() {
    networks_.look_after_certificates(config_.node_id, broker_->shard(0).findings());
    executors_[0]->schedule(kCertificatesUs, [this] { look_after_certificates(); });
  }

  void look_after_backups() {
    if (backups_) backups_->look();
    executors_[0]->schedule(kSecondUs, [this] { look_after_backups(); });
  }

  void look_after_users() {
    if (reload_) reload_->look_after_users();
    executors_[0]->schedule(2 * kSecondUs, [this] { look_after_users(); });
  }

  void say_ready() {
    const std::string address = broker_->kafka_address().text();
    const auto external = broker_->external_address();
    log(LogLevel::kInfo,
        "node {} serves Kafka clients on {}{} after {} ms; health and metrics on http://{}; tzdata {}; version {}",
        config_.node_id.value, address, external ? " and " + external->text() : "",
        (clock_.monotonic_us() - started_us_) / 1000, http_->address().text(), calendar::tzdata_version(),
        cli::kVersion);
    if (config_.log_format == LogFormat::kJson) return;  // containers merge the two streams
    cli::print_notice(stdout,
                      "produce: echo hello | kontiki produce my-topic --brokers {0}{1}\n"
                      "consume: kontiki consume my-topic --from beginning --brokers {0}{1}\n",
                      config_.advertised ? config_.advertised->text() : address,
                      config_.is_locked() ? " --client-config FILE" : "");
    if (env::is_loopback(config_.http.host))
      cli::print_notice(stdout, "console: http{}://{}\n", config_.client_tls.certificate.empty() ? "" : "s",
                        http_->address().text());
    std::fflush(stdout);
  }

  void stop() {
    if (std::exchange(stopping_, true)) std::_Exit(0);  // both came before this ran
    service_->stop();
    log(LogLevel::kInfo,
        "stopping; a second signal ends the broker at once, and loses no acknowledged message");
    end_at_signals();
    http_->stop([this] { executors_[0]->post([this] { stop_broker(); }); });
  }

  void stop_broker() {
    broker_->stop([this] {
      for (auto& executor : executors_) executor->stop();
    });
  }

  const ServerConfig& config_;
  posix::DataFolder folder_;
  posix::PosixClock clock_;
  BrokerTime broker_time_{clock_};
  ServerNetworks networks_;
  posix::SpareMemory spare_memory_;
  posix::BatchScheduling scheduling_;
  // The first one runs on the main thread. They outlive the disk, whose threads post to them.
  std::vector<std::unique_ptr<posix::AsioExecutor>> executors_;
  posix::PosixDisk disk_;
  std::optional<Providers> providers_;
  std::optional<AuditLog> audit_;
  broker::AccessOptions access_ = config_.access;  // with the functions of these two
  std::optional<ConsoleProvider> console_provider_;
  std::unique_ptr<BucketStore> bucket_;
  std::unique_ptr<broker::Broker> broker_;
  std::optional<ServiceWatch> service_;
  std::optional<Reload> reload_;
  posix::Workers http_workers_{default_shards(), "http-work"};
  std::optional<HttpPort> http_;
  posix::AsioExecutor mirror_executor_;
  std::optional<mirror::Puller> puller_;
  std::optional<BackupWatch> backups_;
  std::unique_ptr<posix::SignalWait> signals_;
  const std::int64_t started_wall_ms_ = clock_.wall_ms();
  std::int64_t started_us_ = 0;
  bool stopping_ = false;
};

}  // namespace

void run_server(const ServerConfig& config) {
  set_up_log(config.log_format, config.log_level);
  posix::try_optional_calls();
  raise_descriptor_limit();
  for (const std::string& warning : warnings_of(config)) log_line(LogLevel::kWarning, warning);
  ignore_signals();
  ::umask(S_IRWXG | S_IRWXO);  // messages, and what users log in with, are nobody else's on this machine
  end_at_signals();
  Server(config).run();
}

}  // namespace kontiki::server
