#include "gateway/admin/queue_recorder.h"

#include "base/log.h"
#include "base/utf8.h"
#include "broker/broker.h"
#include "broker/cluster/small_file.h"
#include "broker/queue/figures/queue_tally.h"
#include "broker/queue/queues.h"
#include "coro/aside.h"
#include "metadata/queues.h"
#include "sasl/crypto.h"

#include <functional>
#include <utility>
#include <vector>

namespace kontiki::gateway {
namespace {

constexpr const char* kUnfinishedPeriodFile = "new";
constexpr std::int64_t kAwaitSaveUs = 10 * kMillisecondUs;
constexpr std::int64_t kAwaitReadyUs = 100 * kMillisecondUs;

struct FreshFigures {
  std::optional<TopicId> only = {};
  std::vector<std::pair<TopicId, broker::JobFigures>> queues = {};
};

void take_fresh_figures(broker::ShardContext& at, FreshFigures taken, Setter<FreshFigures> set) {
  for (const auto& [id, tally] : at.queues().tallies())
    if (taken.only.value_or(id) == id && tally->fresh != broker::JobFigures())
      taken.queues.emplace_back(id, std::exchange(tally->fresh, {}));
  if (at.number() + 1 == at.shard_count()) return set(std::move(taken));
  at.post_to_shard(at.number() + 1,
                   [sum = std::move(taken), done = std::move(set)](broker::ShardContext& next) mutable {
                     take_fresh_figures(next, std::move(sum), std::move(done));
                   });
}

Task<FreshFigures> ask_for_fresh_figures(LocalBroker& local, const std::optional<std::string>& queue) {
  return local.ask<FreshFigures>([queue](broker::Broker& broker, Setter<FreshFigures> set) {
    FreshFigures taken;
    if (queue) {
      const metadata::Topic* topic = broker.shard(0).cluster().topic(*queue);
      taken.only = topic == nullptr ? TopicId() : topic->id;
    }
    take_fresh_figures(broker.shard(0), std::move(taken), std::move(set));
  });
}

using QueueIds = std::optional<std::set<TopicId>>;  // none: the broker is not ready

Task<QueueIds> ask_for_queue_ids(LocalBroker& local) {
  return local.ask<QueueIds>([](broker::Broker& broker, const Setter<QueueIds>& set) {
    if (!broker.ready()) return set(std::nullopt);
    std::set<TopicId> ids;
    for (const auto& [name, topic] : broker.shard(0).cluster().topics())
      if (metadata::is_queue(topic.configs)) ids.insert(topic.id);
    set(std::move(ids));
  });
}

QueuePeriod with_plain_names(broker::JobFigures figures) {
  for (const auto& [quoted, tries] : std::exchange(figures.names, {}))
    if (const auto name = records::parse_json(quoted);
        name && name->is_string() && !name->get_string().empty())
      figures.names[as_utf8(std::string(name->get_string()))].add(tries);
  return {.figures = std::move(figures)};
}

env::DiskResult<void> write_periods(env::Disk& disk, const std::string& folder,
                                    const QueuePeriods::Files& files) {
  const std::string unfinished = folder + "/" + kUnfinishedPeriodFile;
  for (const auto& [name, bytes] : files) {
    auto file = disk.open(unfinished, env::OpenMode::kCreate);
    if (!file && file.error() == env::DiskError::kNotFound) {
      if (const auto made = disk.make_dirs(folder); !made) return made;
      file = disk.open(unfinished, env::OpenMode::kCreate);
    }
    if (!file) return unexpected(file.error());
    auto done = (*file)->write(0, {&bytes, 1});
    if (done) done = (*file)->truncate(bytes.size());
    if (done) done = disk.rename(unfinished, folder + "/" + name);
    if (!done) return done;
  }
  return {};
}

json::object queue_sample_json(const QueueSample& sample) {
  json::object shown{{"time_ms", sample.time_ms}};
  if (sample.all_partitions > 0) shown["all_partitions"] = sample.all_partitions;
  for (std::size_t i = 0; i < sample.counts.size(); ++i)
    shown[QueueSample::kCounts.at(i)] = sample.counts.at(i);
  return shown;
}

}  // namespace

void QueueRecorder::open(env::Disk& disk, const std::string& data_dir) {
  disk_ = &disk;
  folder_ = data_dir + "/history";
  const auto names = disk.list(folder_);
  bool is_whole = names || names.error() == env::DiskError::kNotFound;
  for (const std::string& name : names.value_or(std::vector<std::string>())) {
    if (name == kUnfinishedPeriodFile) continue;
    const auto bytes = broker::read_small_file(disk, folder_, name, QueuePeriods::kPeriodBytesMax);
    is_whole &= bytes && periods_.load(name, bytes->bytes());
  }
  if (!is_whole)
    log(LogLevel::kInfo,
        "Some files in {} cannot be read, so the charts of queues have gaps. No job is affected.", folder_);
}

void QueueRecorder::begin_if_new(const TopicId& queue, std::int64_t time_ms) {
  if (known_ && known_->insert(queue).second) periods_.begin(queue, time_ms);
}

Task<> QueueRecorder::note_queues(std::int64_t time_ms) {
  QueueIds ids = co_await ask_for_queue_ids(services_.broker);
  if (!ids) co_return;
  for (const TopicId& id : *ids) begin_if_new(id, time_ms);
  known_ = std::move(ids);
}

Task<> QueueRecorder::note_first_queues() {
  while (true) {
    co_await note_queues(services_.loop.clock.wall_ms());
    if (known_) co_return;
    co_await services_.loop.pause(kAwaitReadyUs);
  }
}

// A request may be cancelled, and the figures that it has taken from the shards must still arrive.
Task<TopicId> QueueRecorder::collect(std::optional<std::string> queue, std::int64_t time_ms) {
  Future<TopicId> id(services_.loop.executor);
  collecting_.remove_if([](const Task<>& task) { return task.is_done(); });
  collecting_.push_back(add_fresh(std::move(queue), time_ms, id.setter()));
  return wait_for(std::move(id));
}

Task<> QueueRecorder::add_fresh(std::optional<std::string> queue, std::int64_t time_ms,
                                Setter<TopicId> done) {
  FreshFigures taken = co_await ask_for_fresh_figures(services_.broker, queue);
  for (auto& one : taken.queues) periods_.add(one.first, time_ms, with_plain_names(std::move(one.second)));
  done(taken.only.value_or(TopicId()));
}

Task<> QueueRecorder::end_minute(std::int64_t end_ms,
                                 const std::map<std::string, broker::QueueMetrics>& queues) {
  const Task<TopicId> collecting = collect(std::nullopt, end_ms - 1);
  co_await collecting;
  for (const auto& entry : queues) {
    const broker::QueueMetrics& now = entry.second;
    const QueueSample sample{end_ms,
                             now.all_partitions,
                             {now.partitions, now.ready, now.locked, now.waiting, now.dead, now.written,
                              now.succeeded, now.failed}};
    if (now.id && sample.counts != QueueSample().counts)
      periods_.add(*now.id, end_ms - 1, {.sample = sample});
  }
  co_await note_queues(end_ms - 1);
  periods_.expire(end_ms - 1);
  if (!is_saving_) saving_ = save();
}

Task<> QueueRecorder::save_tries(std::int64_t end_ms) {
  const Task<TopicId> collecting = collect(std::nullopt, end_ms - 1);
  co_await collecting;
  if (!is_saving_ && !has_failed_) saving_ = save();
}

Task<> QueueRecorder::stop() {
  if (disk_ == nullptr) co_return;
  const Task<TopicId> collecting = collect(std::nullopt, services_.loop.clock.wall_ms());
  co_await collecting;
  while (is_saving_) co_await services_.loop.pause(kAwaitSaveUs);
  // A caller that gives up must not wait for the disk, as the owner of this Task would.
  saving_ = save();
  while (is_saving_) co_await services_.loop.pause(kAwaitSaveUs);
}

Task<> QueueRecorder::save() {
  const QueuePeriods::Files files = periods_.take_changed_files();
  if (files.empty()) co_return;
  env::DiskResult<void> written;
  const std::function<Outcome<>()> write = [&]() -> Outcome<> {
    written = write_periods(*disk_, folder_, files);
    return {};
  };
  is_saving_ = true;
  if (services_.options.run_aside) {
    const Task<> writing = coro::aside(services_.loop.executor, services_.options.run_aside, write);
    co_await writing;
  } else {
    co_await write();
  }
  is_saving_ = false;
  const bool had_failed = std::exchange(has_failed_, !written);
  if (written) co_return;
  for (const auto& file : files) periods_.mark_changed(file.first);
  if (!had_failed)
    log(LogLevel::kWarning,
        "Cannot write the charts of queues to {}: {}. The broker tries again each minute.", folder_,
        env::to_string(written.error()));
}

Task<json::object> QueueRecorder::report(std::string queue, const HistorySpan& span) {
  const std::int64_t now_ms = services_.loop.clock.wall_ms();
  const Task<TopicId> collecting = collect(std::move(queue), now_ms);
  const TopicId id = co_await collecting;
  if (id != TopicId()) begin_if_new(id, now_ms);
  json::array samples, periods;
  QueuePeriod total;
  periods_.visit(id, span, now_ms, [&](std::int64_t start_ms, QueuePeriod period) {
    const std::optional<QueueSample> sample = std::exchange(period.sample, std::nullopt);
    if (sample) samples.push_back(queue_sample_json(*sample));
    // Only a leader knows that nothing has happened.
    if (period.figures == broker::JobFigures() && (!sample || sample->counts.front() == 0)) return;
    total.figures.add(period.figures);
    period.figures.names.clear();
    periods.push_back(json::object{{"start_ms", start_ms}, {"figures", sasl::to_base64(period.encode())}});
  });
  total.figures.keep_busiest_names(broker::QueueTally::kNamesMax);
  json::object answer;
  answer["jobs"] = std::move(samples);
  answer["periods"] = std::move(periods);
  answer["total"] = sasl::to_base64(total.encode());
  co_return answer;
}

}  // namespace kontiki::gateway
