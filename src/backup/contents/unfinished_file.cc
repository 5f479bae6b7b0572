#include "backup/contents/unfinished_file.h"

#include "metadata/settings/topic_configs.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

namespace kontiki::backup {
namespace {

constexpr const char* kUnfinishedFile = "unfinished.jsonl";

// A restored group has this state without a page.
bool is_untouched(const UnfinishedPage& page) {
  std::int64_t next = page.from_offset;
  for (const kafka::UnfinishedRun& run : page.runs) {
    if (run.first_offset != next || run.delivery_count > 0 || run.due_ms > 0 || run.rank_offset >= 0)
      return false;
    next = run.last_offset + 1;
  }
  return next >= page.end_offset;
}

std::string line_of(const UnfinishedPage& page) {
  json::array runs;
  for (const kafka::UnfinishedRun& run : page.runs) {
    json::array numbers{run.first_offset, run.last_offset, run.delivery_count, run.due_ms};
    if (run.rank_offset >= 0) numbers.insert(numbers.end(), {run.rank_offset, run.rank_turn});
    runs.push_back(std::move(numbers));
  }
  return json::serialize(json::object{{"group", page.group_id},
                                      {"topic", page.topic},
                                      {"partition", page.partition},
                                      {"from", page.from_offset},
                                      {"end", page.end_offset},
                                      {"runs", std::move(runs)}});
}

std::optional<kafka::UnfinishedRun> run_in(const json::value& value) {
  const json::array* numbers = value.if_array();
  const auto is_count = [](const json::value& one) { return one.is_int64() && one.get_int64() >= 0; };
  if (numbers == nullptr || (numbers->size() != 4 && numbers->size() != 6) ||
      !std::ranges::all_of(*numbers, is_count))
    return {};
  const auto at = [&](std::size_t i) { return (*numbers)[i].get_int64(); };
  if (at(0) > at(1) || at(1) == Syntax::kLongMax || at(2) > std::numeric_limits<std::int16_t>::max())
    return {};
  const bool has_rank = numbers->size() == 6;
  if (has_rank && at(5) > kafka::UnfinishedRun::kLastTurn) return {};
  return kafka::UnfinishedRun{
      at(0), at(1), static_cast<std::int16_t>(at(2)), at(3), has_rank ? at(4) : -1, has_rank ? at(5) : 0};
}

Result<UnfinishedPage, std::string> page_in(std::string_view line) {
  const auto parsed = parse_json(line);
  if (!parsed) return unexpected(parsed.error());
  std::string error;
  const JsonFields fields(*parsed, error);
  UnfinishedPage page;
  page.group_id = fields.text("group");
  page.topic = fields.text("topic");
  page.partition = static_cast<std::int32_t>(fields.number("partition", 0, Syntax::kIntMax));
  page.from_offset = fields.number("from", 0, Syntax::kLongMax);
  page.end_offset = fields.number("end", 0, Syntax::kLongMax);
  for (const json::value& one : fields.array("runs")) {
    const auto run = run_in(one);
    if (!run) return unexpected("a run needs its first and last offset, a count and a time");
    page.runs.push_back(*run);
  }
  if (!error.empty()) return unexpected(error);
  return page;
}

class UnfinishedSaver {
 public:
  UnfinishedSaver(Session& session, BackupWriter& writer, RecordTally& tally)
      : session_(session), writer_(writer), tally_(tally) {}

  // Records that arrive meanwhile need no page, so the listing ends at the present end of the log.
  Outcome<void> save(const std::string& group, const TopicPartition& at, std::int64_t start) {
    const auto ranges = log_ranges(session_, at.topic, {at.partition});
    if (!ranges) return unexpected(ranges.error());
    const auto has_jobs_aside =
        for_each_unfinished_page(session_, group, at, {start, ranges->begin()->second.end},
                                 [this](const UnfinishedPage& page) { return write(page); });
    if (!has_jobs_aside) return unexpected(has_jobs_aside.error());
    if (*has_jobs_aside) with_jobs_aside.insert(at.topic);
    return {};
  }
  // The start of a queue passes a letter whose redrive is still on its way. A page from offset 0 lists that letter.
  Outcome<void> lower_start(const std::string& queue, const TopicPartition& at, std::int64_t& start) {
    const std::string what = fmt::format("list the unfinished jobs of queue '{}'", queue);
    const kafka::ListUnfinishedRequest request{.group_id = queue,
                                               .topic = at.topic,
                                               .partition = at.partition,
                                               .first_offset = 0,
                                               .knows_steps = true};
    const auto answer = session_.run(
        session_.client().ask_leader(at, request, what, kafka_client::Wait(request.timeout_ms)), what);
    if (!answer) return unexpected(answer.error());
    if (!answer->runs.empty()) start = std::min(start, answer->runs.front().first_offset);
    return {};
  }

  std::set<std::string> with_jobs_aside;
  bool has_ranks = false;

 private:
  Outcome<void> write(const UnfinishedPage& page) {
    if (is_untouched(page)) return {};
    for (const kafka::UnfinishedRun& run : page.runs) has_ranks |= run.rank_offset >= 0;
    return writer_.add_line(kUnfinishedFile, tally_, line_of(page));
  }

  Session& session_;
  BackupWriter& writer_;
  RecordTally& tally_;
};

}  // namespace

Outcome<bool> for_each_unfinished_page(Session& session, const std::string& group, const TopicPartition& at,
                                       OffsetRange range,
                                       const std::function<Outcome<void>(const UnfinishedPage&)>& visit) {
  const std::string what = fmt::format("list the unfinished messages of group '{}'", group);
  bool has_jobs_aside = false;
  kafka::ListUnfinishedRequest request{.group_id = group,
                                       .topic = at.topic,
                                       .partition = at.partition,
                                       .from_offset = range.begin,
                                       .first_offset = range.begin,
                                       .knows_steps = true};
  do {
    auto answer = session.run(
        session.client().ask_leader(at, request, what, kafka_client::Wait(request.timeout_ms)), what);
    if (!answer) return unexpected(answer.error());
    has_jobs_aside |= answer->has_jobs_aside;
    if (answer->end_offset <= request.from_offset) break;
    if (const auto visited = visit({group, at.topic, at.partition, request.from_offset, answer->end_offset,
                                    std::move(answer->runs)});
        !visited)
      return unexpected(visited.error());
    request.from_offset = answer->end_offset;
  } while (request.from_offset < range.end);
  return has_jobs_aside;
}

Outcome<std::set<std::string>> save_unfinished(Session& session, BackupWriter& writer, Manifest& manifest) {
  UnfinishedSaver saver(session, writer, manifest.unfinished);
  std::set<std::string> with_letters;
  for (const SavedTopic& topic : manifest.topics)
    if (topic.value_of(metadata::kTakesDeadLetters) == "true") with_letters.insert(topic.name);
  for (SavedGroup& group : manifest.groups) {
    if (!group.is_share) continue;
    for (auto& [at, start] : group.offsets) {
      if (group.name == at.topic && with_letters.contains(at.topic))
        if (auto lowered = saver.lower_start(group.name, at, start.offset); !lowered)
          return unexpected(lowered.error());
      if (auto saved = saver.save(group.name, at, start.offset); !saved) return unexpected(saved.error());
    }
  }
  manifest.has_job_details |= saver.has_ranks;
  return std::move(saver.with_jobs_aside);
}

Outcome<void> read_unfinished(const BackupReader& reader, const Manifest& manifest,
                              const std::function<Outcome<void>(const UnfinishedPage&)>& visit) {
  std::set<std::pair<std::string, TopicPartition>> wanted;
  for (const SavedGroup& group : manifest.groups)
    for (const auto& [at, start] : group.offsets) wanted.emplace(group.name, at);
  return reader.read_lines(kUnfinishedFile, manifest.unfinished,
                           [&](std::string_view line, std::int64_t number) -> Outcome<bool> {
                             auto page = page_in(line);
                             if (!page) return reader.damaged_line(kUnfinishedFile, number, page.error());
                             page->topic = reader.renaming().topic(page->topic);
                             page->group_id = reader.renaming().group(page->group_id);
                             if (!wanted.contains({page->group_id, {page->topic, page->partition}}))
                               return true;
                             if (const auto visited = visit(*page); !visited)
                               return unexpected(visited.error());
                             return true;
                           });
}

UnfinishedPage translated(UnfinishedPage page, const RestoredOffsets& offsets) {
  const TopicPartition at{page.topic, page.partition};
  page.from_offset = offsets.translate(at, page.from_offset);
  page.end_offset = offsets.translate(at, page.end_offset);
  for (kafka::UnfinishedRun& run : page.runs) {
    run.first_offset = offsets.translate(at, run.first_offset);
    run.last_offset = offsets.translate(at, run.last_offset + 1) - 1;
  }
  std::erase_if(page.runs,
                [](const kafka::UnfinishedRun& run) { return run.last_offset < run.first_offset; });
  return page;
}

}  // namespace kontiki::backup
