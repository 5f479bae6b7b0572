#include "backup/contents/facts_file.h"

#include "backup/contents/job_batch_facts.h"
#include "kafka_client/mirrors/queue_state.h"
#include "metadata/queues.h"
#include "sasl/crypto.h"

#include <boost/json/serialize.hpp>

#include <set>
#include <utility>

namespace kontiki::backup {
namespace {

constexpr const char* kFactsFile = "facts.jsonl";
constexpr const char* kStepsFile = "steps.jsonl";
constexpr char kBeforeTrace = '\xff';  // in the text of a row. JSON cannot hold it

std::string line_of_facts(const TopicPartition& at, const kafka::FactPage& page) {
  json::array rows;
  for (const kafka::JobFact& row : page.rows) {
    json::object one{{"first", row.first_offset}, {"last", row.last_offset}};
    if (!row.numbers.empty()) one["numbers"] = json::array(row.numbers.begin(), row.numbers.end());
    const std::string_view text = row.text.text();
    if (kafka::is_kind_of_steps(page.kind)) {
      one["base64"] = sasl::to_base64(text);
    } else if (!text.empty()) {
      const std::size_t cut = text.find(kBeforeTrace);
      one["text"] = text.substr(0, cut);
      if (cut != std::string_view::npos) one["trace"] = text.substr(cut + 1);
    }
    if (row.moved_by != 0) one["moved_by"] = row.moved_by;
    rows.push_back(std::move(one));
  }
  return json::serialize(json::object{{"topic", at.topic},
                                      {"partition", at.partition},
                                      {"kind", page.kind},
                                      {"from", page.from_offset},
                                      {"end", page.end_offset},
                                      {"rows", std::move(rows)}});
}

kafka::JobFact saved_fact(const JsonFields& fields) {
  kafka::JobFact row{fields.number("first", 0, Syntax::kLongMax),
                     fields.number("last", 0, Syntax::kLongMax - 1)};
  std::string text(fields.has("text") ? fields.text("text") : std::string_view());
  if (fields.has("trace")) text.append(1, kBeforeTrace).append(fields.text("trace"));
  if (fields.has("base64")) {
    auto bytes = sasl::from_base64(fields.text("base64"));
    if (!bytes) fields.reject("base64", "base64");
    text = std::move(bytes).value_or("");
  }
  if (!text.empty()) row.text = Slice::copy_of(as_bytes(text));
  if (fields.has("moved_by"))
    row.moved_by = fields.number("moved_by", row.last_offset - Syntax::kLongMax + 1, row.first_offset);
  if (fields.has("numbers"))
    for (const json::value& one : fields.array("numbers"))
      one.is_int64() ? row.numbers.push_back(one.get_int64())
                     : fields.reject("numbers", "a list of whole numbers");
  return row;
}

Result<kafka::SetFactsRequest, std::string> facts_in_line(std::string_view line) {
  const auto parsed = parse_json(line);
  if (!parsed) return unexpected(parsed.error());
  std::string error;
  const JsonFields fields(*parsed, error);
  kafka::SetFactsRequest saved;
  saved.topic = fields.text("topic");
  saved.partition = static_cast<std::int32_t>(fields.number("partition", 0, Syntax::kIntMax));
  saved.page.kind = fields.text("kind");
  saved.page.from_offset = fields.number("from", 0, Syntax::kLongMax);
  saved.page.end_offset = fields.number("end", 0, Syntax::kLongMax);
  for (const json::value& one : fields.array("rows")) saved.page.rows.push_back(saved_fact({one, error}));
  if (!error.empty()) return unexpected(error);
  return saved;
}

bool has_restored_job(const TopicPartition& at, const kafka::JobFact& row, const RestoredOffsets& offsets) {
  return offsets.translate(at, row.first_offset) < offsets.translate(at, row.last_offset + 1);
}

Outcome<void> read_pages(const BackupReader& reader, const Manifest& manifest, const char* file,
                         const RecordTally& tally,
                         const std::function<Outcome<void>(const kafka::SetFactsRequest&)>& visit) {
  std::set<std::string> wanted;
  for (const SavedTopic& topic : manifest.topics) wanted.insert(topic.name);
  return reader.read_lines(file, tally, [&](std::string_view line, std::int64_t number) -> Outcome<bool> {
    auto saved = facts_in_line(line);
    if (!saved) return reader.damaged_line(file, number, saved.error());
    const std::string saved_name = std::exchange(saved->topic, reader.renaming().topic(saved->topic));
    const bool ties_queues = saved->page.kind == kafka::kCallFacts || saved->page.kind == kafka::kChildFacts;
    if (!wanted.contains(saved->topic) || (ties_queues && saved->topic != saved_name)) return true;
    if (const auto visited = visit(*saved); !visited) return unexpected(visited.error());
    return true;
  });
}

}  // namespace

Outcome<void> for_each_fact_page(
    Session& session, const TopicPartition& at, std::int64_t end, const std::vector<std::string>& kinds,
    const std::function<Outcome<void>(const TopicPartition&, const kafka::FactPage&)>& visit) {
  for (const std::string& kind : kinds)
    for (kafka::ListFactsRequest request{at.topic, at.partition, kind, 0, end}; request.from_offset < end;) {
      const auto listed = session.run(kafka_client::list_facts(session.client(), request),
                                      "read the state of queue '" + at.topic + "'");
      if (!listed) return unexpected(listed.error());
      if (auto visited = visit(at, listed->page); !visited) return visited;
      request.from_offset = listed->page.end_offset;
    }
  return {};
}

Outcome<void> set_facts(Session& session, const kafka::SetFactsRequest& request) {
  if (request.page.from_offset == request.page.end_offset) return {};
  const TopicPartition at{request.topic, request.partition};
  const std::string what = "set the state of queue '" + request.topic + "' (" + request.page.kind + ")";
  const auto set = session.run(
      session.client().ask_leader(at, request, what, kafka_client::Wait(request.timeout_ms)), what);
  if (!set) return unexpected(set.error());
  return {};
}

Outcome<void> save_steps(Session& session, BackupWriter& writer, Manifest& manifest) {
  const std::vector<std::string> kinds = kafka_client::fact_kinds(kafka_client::Carrier::kEarlyFacts);
  for (SavedTopic& topic : manifest.topics) {
    if (!metadata::is_queue(topic.settings)) continue;
    const auto ranges = log_ranges(session, topic.name);
    if (!ranges) return unexpected(ranges.error());
    const auto save = [&](const TopicPartition& at, const kafka::FactPage& page) -> Outcome<void> {
      if (page.rows.empty()) return {};
      topic.has_steps = true;
      return writer.add_line(kStepsFile, manifest.steps, line_of_facts(at, page));
    };
    for (const auto& [partition, range] : *ranges) {
      topic.steps_read_below[partition] = range.end;
      if (auto saved = for_each_fact_page(session, {topic.name, partition}, range.end, kinds, save); !saved)
        return saved;
    }
  }
  return {};
}

Outcome<void> save_facts(Session& session, BackupWriter& writer, Manifest& manifest) {
  const auto is_kontiki = session.is_kontiki();
  if (!is_kontiki) return unexpected(is_kontiki.error());
  for (SavedTopic& topic : manifest.topics) {
    // In Kafka, the header of a follower means nothing.
    topic.has_batches &= *is_kontiki;
    if (!*is_kontiki || !metadata::is_queue(topic.settings)) continue;
    const auto save = [&](const TopicPartition& at, kafka::FactPage page) -> Outcome<void> {
      // Outcomes without a row say that each finished job was accepted.
      if (page.rows.empty() && page.kind != kafka::kOutcomeFacts) return {};
      manifest.has_job_details |= !page.rows.empty();
      topic.has_batches |= kafka_client::is_batch_kind(page.kind);
      topic.has_steps |= kafka::is_kind_of_steps(page.kind);
      manifest.has_first_adds |= has_returned_members(page);
      settle_replacements(page, topic.read.at(at.partition).end);
      return writer.add_line(kFactsFile, manifest.facts, line_of_facts(at, page));
    };
    for (const auto& [partition, range] : topic.read)
      if (auto saved = for_each_fact_page(session, {topic.name, partition}, range.end,
                                          kafka_client::fact_kinds(), save);
          !saved)
        return saved;
  }
  return {};
}

Outcome<void> read_steps(const BackupReader& reader, const Manifest& manifest,
                         const std::function<Outcome<void>(const kafka::SetFactsRequest&)>& visit) {
  return read_pages(reader, manifest, kStepsFile, manifest.steps, visit);
}

Outcome<void> read_facts(const BackupReader& reader, const Manifest& manifest,
                         const std::function<Outcome<void>(const kafka::SetFactsRequest&)>& visit) {
  return read_pages(reader, manifest, kFactsFile, manifest.facts, visit);
}

std::vector<kafka::SetFactsRequest> ids_in_gaps(const kafka::SetFactsRequest& saved,
                                                const RestoredOffsets& offsets) {
  std::vector<kafka::SetFactsRequest> pages;
  if (saved.page.kind != kafka::kIdFacts) return pages;
  const TopicPartition at{saved.topic, saved.partition};
  for (const bool is_before : {true, false}) {
    kafka::SetFactsRequest part = saved;
    std::erase_if(part.page.rows, [&](const kafka::JobFact& row) {
      return has_restored_job(at, row, offsets) || (row.first_offset < offsets.base(at)) != is_before;
    });
    if (part.page.rows.empty()) continue;
    part.page.from_offset = part.page.rows.front().first_offset;
    part.page.end_offset = part.page.rows.back().last_offset + 1;
    pages.push_back(std::move(part));
  }
  return pages;
}

kafka::SetFactsRequest translated(kafka::SetFactsRequest saved, const RestoredOffsets& offsets) {
  const TopicPartition at{saved.topic, saved.partition};
  kafka::FactPage& page = saved.page;
  if (page.from_offset > 0) page.from_offset = offsets.translate(at, page.from_offset);
  page.end_offset = offsets.translate(at, page.end_offset);
  for (kafka::JobFact& row : page.rows) {
    row.first_offset = offsets.translate(at, row.first_offset);
    row.last_offset = offsets.translate(at, row.last_offset + 1) - 1;
  }
  std::erase_if(page.rows, [](const kafka::JobFact& row) { return row.last_offset < row.first_offset; });
  return saved;
}

}  // namespace kontiki::backup
