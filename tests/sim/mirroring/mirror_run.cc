#include "sim/mirroring/mirror_run.h"

#include "base/log.h"
#include "broker/replicas/partition_host.h"
#include "kafka/messages/mirrors.h"
#include "partition/skips.h"
#include "sim/cluster/process_exit.h"
#include "sim/mirroring/loads.h"
#include "sim/mirroring/site.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <map>
#include <utility>
#include <vector>

namespace kontiki::sim {
namespace mirroring {
namespace {

constexpr std::int64_t kRunUsMax = 400 * kSecond;
constexpr const char* kMirrorName = "old";

Trace* g_mirror_trace = nullptr;  // the product's log has one sink for the process

class MirrorRun {
 public:
  MirrorRun(std::uint64_t seed, bool prints_trace)
      : sim_(seed),
        trace_(sim_.scheduler(), prints_trace),
        prng_(sim_.prng().next()),
        source_(sim_, trace_, "s", prng_.next()),
        target_(sim_, trace_, "t", prng_.next()),
        node_(sim_.add_node("clients")),
        at_source_(new_client(source_)),
        at_target_(new_client(target_)),
        is_forced_(prng_.chance(2, 5)),
        loses_source_(is_forced_ && prng_.chance(1, 2)) {
    g_mirror_trace = &trace_;
    set_log_sink([](LogLevel, std::string_view line) { g_mirror_trace->note("  log: " + std::string(line)); },
                 LogLevel::kInfo);
  }
  ~MirrorRun() {
    set_log_sink(nullptr, LogLevel::kError);
    node_.crash();
  }
  MirrorRun(const MirrorRun&) = delete;
  MirrorRun& operator=(const MirrorRun&) = delete;

  const Trace& trace() const { return trace_; }

  MirrorResult execute() {
    const FatalThrows throws;
    try {
      script_ = script();
      sim_.run_until([this] { return script_.is_done() || !verdicts_.clean(); }, kRunUsMax);
    } catch (const ProcessExit& exit) {
      verdicts_.unsafe("exit", "a broker ends itself: " + exit.message);
    }
    if (verdicts_.clean() && (!script_.is_done() || !script_.outcome()))
      verdicts_.stuck("mirror", "the run does not get past this step: " + step_);
    return {
        verdicts_.first(),
        fmt::format(
            "source={} target={} forced={:d} source_lost={:d} virtual={:.1f}s events={} sent={} compared={} "
            "source_faults={} target_faults={} trace={:016x}",
            source_.cluster().size(), target_.cluster().size(), is_forced_, loses_source_,
            static_cast<double>(sim_.now_us()) / 1e6, sim_.scheduler().events_run(), ledger_.sent.size(),
            ledger_.shown_count(), source_.faults(), target_.faults(), sim_.scheduler().trace())};
  }

 private:
  using Round = Task<> (*)(Load&);
  struct Crew {
    std::vector<Task<>> tasks;
    bool goes_on = true;
  };

  SiteClient& new_client(const Site& site) {
    return clients_.emplace_back(node_, site.addresses(), prng_.next(),
                                 [this](const std::string& what) { verdicts_.unsafe("wire", what); });
  }
  Load& new_load(Site& site, std::vector<Place> places) {
    return loads_.emplace_back(Load{new_client(site), ledger_, &site == &target_, std::move(places)});
  }
  void begin(const std::string& step) {
    step_ = step;
    trace_.note("step: " + step);
  }
  std::int64_t draw_us(std::int64_t least_s, std::int64_t most_s) {
    return least_s * kSecond +
           static_cast<std::int64_t>(prng_.below(static_cast<std::uint64_t>((most_s - least_s) * kSecond)));
  }
  Task<bool> pause(std::int64_t duration_us) { return at_target_.pause(duration_us); }

  static Task<> repeat(const Crew& crew, Load& load, Round round, std::int64_t pause_ms) {
    while (crew.goes_on) {
      const Task<> task = round(load);
      const auto outcome = co_await attempt(task);
      if (!outcome) co_await load.client.recover();
      co_await load.client.pause(
          static_cast<std::int64_t>(load.client.prng().below(static_cast<std::uint64_t>(pause_ms) * 2000)));
    }
  }
  void hire(Crew& crew, Site& site, Round round, std::int64_t pause_ms, std::vector<Place> places) {
    crew.tasks.push_back(repeat(crew, new_load(site, std::move(places)), round, pause_ms));
  }
  static Task<> dismiss(Crew& crew) {
    crew.goes_on = false;
    for (const Task<>& task : crew.tasks) co_await task;
  }

  Task<> strike_while(const Crew& crew) {
    while (true) {
      co_await pause(draw_us(0, 3));
      if (!crew.goes_on) co_return;
      !is_source_dead_&& prng_.chance(2, 5) ? source_.strike(target_) : target_.strike(source_);
    }
  }
  // A leader may still commit what it had taken during the faults, so this waits a moment more.
  Task<> heal() {
    sim_.network().heal_all();
    if (!is_source_dead_) source_.heal();
    target_.heal();
    for (int calm = 0; calm < 15;) {
      co_await pause(100'000);
      calm = (is_source_dead_ || source_.is_ready()) && target_.is_ready() ? calm + 1 : 0;
    }
  }

  Task<> set_up() {
    using Configs = std::vector<std::pair<std::string, std::string>>;
    const Configs none;
    const Configs compacted{
        {"cleanup.policy", "compact"}, {"segment.ms", "1000"}, {"min.cleanable.dirty.ratio", "0.01"}};
    const Configs queue{{"queue.enable", "true"},         {"queue.tries", "-1"},
                        {"queue.lock.ms", "2000"},        {"queue.backoff.ms", "500"},
                        {"queue.backoff.max.ms", "2000"}, {"segment.bytes", "1048576"},
                        {"retention.finished.ms", "1000"}};
    co_await heal();
    source_.cluster().is_founded();
    target_.cluster().is_founded();
    co_await create_topic(at_source_, kPlainTopic, 2, none);
    co_await create_topic(at_source_, kKeyedTopic, 1, compacted);
    co_await create_topic(at_source_, kJobsTopic, 1, queue);
    co_await create_topic(at_source_, kOwnTopic, 1, none);
    co_await create_topic(at_target_, kOwnTopic, 1, none);
    // The coordinators are made on first use, and with too few replicas while brokers are down.
    const auto find_coordinators = [this]() -> Task<> {
      co_await at_source_.coordinator(kReadersGroup, 0);
      co_await at_source_.coordinator(kReadersGroup, 1);
    };
    co_await at_source_.insist(find_coordinators);
  }

  void hire_clients() {
    const std::vector<Place> plain{{kPlainTopic, 0}, {kPlainTopic, 1}}, jobs{{kJobsTopic, 0}};
    const std::vector<Place> all{plain[0], plain[1], {kKeyedTopic, 0}, jobs[0], {kOwnTopic, 0}};
    hire(of_source_, source_, write_round, 100, all);
    if (prng_.chance(1, 4))
      loads_.back().job_bytes_max = 100'000;  // then the source's queue has held segments
    hire(of_source_, source_, transaction_round, 300, {plain[0], plain[1], {kKeyedTopic, 0}});
    hire(of_source_, source_, trim_round, 2000, plain);
    hire(of_source_, source_, commit_round, 700, plain);
    hire(of_source_, source_, work_round, 400, jobs);
    // Compaction could hide where the target's own records begin.
    hire(of_target_, target_, write_round, 300, {plain[0], plain[1], jobs[0], {kOwnTopic, 0}});
    hire(of_target_, target_, follow_round, 200, all);
    hire(workers_, target_, work_round, 300, jobs);
  }

  Task<kafka::MirrorsResponse> ask_mirrors(std::int8_t action, const char* only = "") {
    kafka::MirrorsRequest request;
    request.action = action;
    request.name = kMirrorName;
    request.id = mirror_id_;
    request.only = only;
    request.timeout_ms = SiteClient::kTimeoutMs;
    if (action == kafka::MirrorsRequest::kCreate) {
      request.from.emplace();
      for (const env::Address& address : source_.addresses())
        *request.from += (request.from->empty() ? "" : ",") + address.text();
    }
    if (action == kafka::MirrorsRequest::kAlter)
      request.topics =
          fmt::format("{}|{}|{}|{}|{}", kPlainTopic, kKeyedTopic, kLateTopic, kJobsTopic, kLettersTopic);
    const auto step = [&]() -> Task<kafka::MirrorsResponse> {
      auto response = co_await at_target_.ask(SiteClient::kAnyNode, request, 0);
      co_await SiteClient::expect_none(response.error_code);
      co_return response;
    };
    co_return co_await at_target_.insist(step);
  }

  const metadata::Topic* copy_of(const std::string& name) {
    const metadata::Cluster* cluster = target_.cluster().metadata();
    return cluster == nullptr ? nullptr : cluster->topic(name);
  }

  Task<> add_topics() {
    SiteClient& client = new_client(source_);
    const std::vector<std::pair<std::string, std::string>> none;
    co_await client.pause(draw_us(1, 6));
    co_await grow_topic(client, kPlainTopic, 3);
    co_await create_topic(client, kLateTopic, 1, none);
    hire(late_ones_, source_, write_round, 200, {{kPlainTopic, 2}, {kLateTopic, 0}});
  }

  // The second topic gets more records than the first had, so that only its id tells the two apart.
  Task<> make_a_topic_anew() {
    const std::vector<std::pair<std::string, std::string>> none;
    const std::vector<Place> places{{kAnewTopic, 0}};
    Load& load = new_load(source_, places);
    const auto write = [&load] { return write_round(load); };
    co_await create_topic(load.client, kAnewTopic, 1, none);
    co_await load.client.insist(write);
    while (copy_of(kAnewTopic) == nullptr) co_await load.client.pause(200'000);
    co_await delete_topic(load.client, kAnewTopic);
    co_await create_topic(load.client, kAnewTopic, 1, none);
    load.stamps = {};
    for (int i = 0; i < 8; ++i) {
      const std::size_t before = ledger_.sent.size();
      co_await load.client.insist(write);
      for (std::size_t number = before; number < ledger_.sent.size(); ++number)
        if (SentRecord& record = ledger_.sent.at("v" + std::to_string(number)); record.place == places[0])
          record.fate = SentRecord::Fate::kNeverShown;
    }
  }

  Task<> stop_the_source() {
    for (const Task<>& change : changes_) co_await change;
    co_await dismiss(of_source_);
    co_await dismiss(late_ones_);
    co_await dismiss(faults_);
    co_await heal();
    Load& load = new_load(source_, std::vector<Place>());
    const auto abort = [&load] { return begin_producer(load, true); };
    co_await load.client.insist(abort);
    co_await pause(2 * kSecond);  // for its markers, and for the last dead letters
  }

  Task<> promote_one_topic() {
    for (std::int8_t action = kafka::MirrorsRequest::kPromote;;) {
      co_await ask_mirrors(action, kPlainTopic);
      co_await pause(300'000);
      const kafka::MirrorsResponse response = co_await ask_mirrors(kafka::MirrorsRequest::kList);
      const auto& mirror = response.mirrors.at(0);
      bool is_done = false;
      for (const auto& copy : mirror.copies) {
        if (copy.is_promoted && copy.topic != kPlainTopic)
          verdicts_.unsafe("mirror", "a promotion of another topic has taken " + copy.topic);
        is_done = is_done || copy.is_promoted;
      }
      if (is_done) co_return;
      action = mirror.only.empty() ? kafka::MirrorsRequest::kPromote : kafka::MirrorsRequest::kList;
    }
  }

  Task<> promote() {
    ledger_.may_be_promoted = true;
    if (!is_forced_ && prng_.chance(1, 2)) co_await promote_one_topic();
    for (auto phase = metadata::MirrorPhase::kCopying; phase != metadata::MirrorPhase::kPromoted;) {
      const std::int8_t action = phase == metadata::MirrorPhase::kPromoting ? kafka::MirrorsRequest::kList
                                 : is_forced_ ? kafka::MirrorsRequest::kForcePromotion
                                              : kafka::MirrorsRequest::kPromote;
      const kafka::MirrorsResponse response = co_await ask_mirrors(action);
      phase = static_cast<metadata::MirrorPhase>(response.mirrors.at(0).phase);
      if (phase == metadata::MirrorPhase::kCopying) trace_.note("refused: " + response.mirrors[0].refusal);
      co_await pause(300'000);
    }
  }

  Task<> script() {
    begin("set up");
    co_await set_up();
    hire_clients();
    co_await pause(draw_us(0, 6));
    begin("mirror under faults");
    co_await ask_mirrors(kafka::MirrorsRequest::kCreate);
    changes_.push_back(add_topics());
    if (is_forced_) changes_.push_back(make_a_topic_anew());
    faults_.tasks.push_back(strike_while(faults_));
    co_await pause(draw_us(8, 16));
    if (!is_forced_) {
      begin("stop the source's clients");
      co_await stop_the_source();
      co_await ask_mirrors(kafka::MirrorsRequest::kAlter);  // a taken name refuses the promotion
      last_faults_.tasks.push_back(strike_while(last_faults_));
    }
    is_source_dead_ = loses_source_;
    if (loses_source_) source_.power_off();
    begin("promote");
    const Task<> promoting = promote();
    co_await pause(draw_us(1, 5));
    co_await dismiss(faults_);
    co_await dismiss(last_faults_);
    co_await heal();
    co_await promoting;
    begin("write to the promoted topics");
    while (copy_of(kPlainTopic) != nullptr && !has_native_record()) co_await pause(200'000);
    co_await dismiss(of_target_);
    if (prng_.chance(1, 2)) target_.power_off();
    co_await heal();
    begin("compare");
    co_await audit();
  }

  bool has_native_record() const {
    return std::ranges::any_of(ledger_.sent, [](const auto& one) {
      return one.second.is_native && one.second.fate == SentRecord::Fate::kStored &&
             one.second.place.topic == kPlainTopic;
    });
  }

  static Task<Reading> read_whole(SiteClient& client, Place place) {
    const auto step = [&] { return client.read(place, 0); };
    co_return co_await client.insist(step);
  }

  std::vector<Place> places_of(Site& site) {
    std::vector<Place> places;
    for (const auto& [name, topic] : site.cluster().metadata()->topics())
      for (std::int32_t number = 0; number < std::ssize(topic.partitions) && !name.starts_with("__");
           ++number)
        places.push_back({name, number});
    return places;
  }

  // False while a replica lacks the promotion.
  bool note_forced_cuts() {
    BrokerCluster& cluster = target_.cluster();
    for (const Place& place : places_of(target_))
      for (std::size_t i = 0; i < cluster.size(); ++i) {
        const broker::PartitionHost* host = cluster.host(i, *cluster.group(place.topic, place.partition));
        if (host == nullptr) continue;
        if (host->is_copy()) return false;
        if (host->partition().copy().is_promoted())
          ledger_.forced_cuts[place] = partition::first_offset_not_copied(host->partition()).value;
      }
    return true;
  }

  Task<> audit() {
    // No record of the source belongs into the target's own topic.
    for (auto& [value, record] : ledger_.sent)
      if (record.place.topic == kOwnTopic && !record.is_native) record.fate = SentRecord::Fate::kNeverShown;
    while (is_forced_ && !note_forced_cuts()) co_await pause(200'000);
    std::map<Place, Reading> copies;
    std::map<Place, std::int64_t> ends_of_jobs;
    for (const Place& place : places_of(target_)) {
      Reading copy = co_await read_whole(at_target_, place);
      ledger_.judge(place, copy);
      if (place.topic == kJobsTopic) ends_of_jobs[place] = copy.end;
      copies[place] = std::move(copy);
    }
    const auto fetch_at_target = [this] { return fetch_commits(at_target_); };
    const Commits commits = co_await at_target_.insist(fetch_at_target);
    for (const auto& [place, commit] : commits)
      if (commit.second != -1 || commit.first > std::min(copies[place].end, ledger_.highest_commits[place]))
        verdicts_.unsafe("mirror", fmt::format("the group has offset {} and epoch {} in partition {}",
                                               commit.first, commit.second, place.partition));
    if (!is_forced_) co_await compare_with_source(copies, commits);
    for (int seconds = 0; seconds < 30 && ledger_.awaits_jobs(ends_of_jobs); ++seconds)
      co_await pause(kSecond);
    co_await dismiss(workers_);
    ledger_.judge_jobs(ends_of_jobs, is_forced_);
    begin("compare the replicas");
    while (!replicas_agree()) co_await pause(200'000);
  }

  // Each site compacts and cleans for itself, so of those topics the Ledger judges the records.
  Task<> compare_with_source(std::map<Place, Reading>& copies, const Commits& commits) {
    for (const Place& place : places_of(source_)) {
      if (place.topic == kOwnTopic) continue;
      const Reading original = co_await read_whole(at_source_, place);
      Reading& copy = copies[place];
      const auto is_native = [this](const SeenRecord& record) {
        return ledger_.sent.at(record.value).is_native;
      };
      const auto native = std::ranges::find_if(copy.records, is_native);
      const std::int64_t end = native == copy.records.end() ? copy.end : native->offset;
      copy.records.erase(native, copy.records.end());
      const bool is_exact = place.topic != kKeyedTopic && place.topic != kJobsTopic;
      cuts_[place] = original.end;
      if (is_exact ? end != original.end || copy.start != original.start || copy.records != original.records
                   : end < original.end)
        verdicts_.unsafe("mirror",
                         fmt::format("{}-{} has {} records from {} to {}, and its copy {} from {} to {}",
                                     place.topic, place.partition, original.records.size(), original.start,
                                     original.end, copy.records.size(), copy.start, end));
    }
    const auto fetch_at_source = [this] { return fetch_commits(at_source_); };
    const Commits originals = co_await at_source_.insist(fetch_at_source);
    for (const auto& [place, commit] : originals)
      if (const auto copied = commits.find(place);
          copied == commits.end() || copied->second.first != commit.first)
        verdicts_.unsafe("mirror", fmt::format("the group lacks its offset {} in partition {}", commit.first,
                                               place.partition));
  }

  // False while a replica is behind another, or lacks the promotion.
  bool replicas_agree() {
    BrokerCluster& cluster = target_.cluster();
    for (const Place& place : places_of(target_)) {
      const partition::Partition* first = nullptr;
      for (std::size_t i = 0; i < cluster.size(); ++i) {
        const broker::PartitionHost* host = cluster.host(i, *cluster.group(place.topic, place.partition));
        if (host == nullptr) continue;
        if (first == nullptr) first = &host->partition();
        if (host->is_copy() || host->partition().applied() != first->applied()) return false;
        if (cuts_.contains(place) && first->copy().cut() != Offset(cuts_.at(place)))
          verdicts_.unsafe("mirror", fmt::format("{}-{} has noted another cut than its source's end",
                                                 place.topic, place.partition));
        if (!host->partition().same_state(*first))
          verdicts_.unsafe("mirror",
                           fmt::format("the replicas of {}-{} differ", place.topic, place.partition));
      }
    }
    return true;
  }

  Simulation sim_;
  Trace trace_;
  Prng prng_;
  Verdicts verdicts_;
  Ledger ledger_{verdicts_};
  Site source_;
  Site target_;
  SimNode& node_;
  std::deque<SiteClient> clients_;
  std::deque<Load> loads_;
  SiteClient& at_source_;
  SiteClient& at_target_;
  const bool is_forced_;
  const bool loses_source_;
  const Uuid mirror_id_ = Uuid::random(prng_);
  bool is_source_dead_ = false;
  std::string step_;
  std::map<Place, std::int64_t> cuts_;  // the source's ends, after a promotion without force
  Crew of_source_, late_ones_, of_target_, workers_, faults_, last_faults_;
  std::vector<Task<>> changes_;
  Task<> script_;
};

}  // namespace
}  // namespace mirroring

MirrorResult run_mirror_seed(std::uint64_t seed, bool prints_trace,
                             const std::function<void(const Trace*)>& watch) {
  mirroring::MirrorRun run(seed, prints_trace);
  watch(&run.trace());
  MirrorResult result = run.execute();
  if (result.violation && !prints_trace) run.trace().write(stderr);
  watch(nullptr);
  return result;
}

}  // namespace kontiki::sim
