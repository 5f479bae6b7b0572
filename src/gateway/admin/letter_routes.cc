// Dead letters: their counts by reason, and sending them back or dropping them.
#include "gateway/admin/handlers.h"
#include "gateway/admin/previews.h"
#include "gateway/admin/text_filters.h"
#include "gateway/admin/warned.h"
#include "gateway/messages/search.h"
#include "kafka_client/jobs/earlier_moves.h"
#include "kafka_client/jobs/error_counts.h"
#include "kafka_client/jobs/letters.h"
#include "kafka_client/jobs/subscriptions.h"
#include "model/error_line.h"
#include "model/job_batch_headers.h"
#include "model/topic_name.h"

#include <fmt/format.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::gateway {
namespace {

constexpr std::int64_t kLettersUs = 2 * kSecondUs;  // for which one request reads or moves dead letters
constexpr std::size_t kReasonsMax = 50;
constexpr std::size_t kExamplesBytesMax = 4u << 20;  // of all; further letters are only counted

using ReasonRows = std::vector<kafka_client::ErrorCounts::Row>;
using LetterExamples = std::map<kafka_client::JobPlace, json::value>;

// The frequent reasons are known only after the count, so their examples need a second read.
Task<LetterExamples> read_letter_examples(Call& call, const ReasonRows& rows) {
  LetterExamples examples;
  if (rows.empty()) co_return examples;
  kafka_client::LetterChoice choice;
  for (const kafka_client::ErrorCounts::Row& row : rows)
    for (const kafka_client::JobPlace& place : row.examples)
      choice.ranges.push_back({place.partition, place.offset, place.offset});
  kafka_client::Letters letters(*call.client, call.arguments[0], std::move(choice));
  co_await letters.open();
  const std::int64_t deadline_us = call.services.loop.now_us() + kLettersUs;
  for (std::size_t bytes = 0;
       !letters.is_over() && bytes < kExamplesBytesMax && call.services.loop.now_us() <= deadline_us;) {
    const auto some = co_await letters.read(1);
    for (const kafka_client::Letters::Letter& letter : some) {
      bytes += shown_bytes(*letter.record, false);
      examples[{letter.record->partition, letter.record->offset}] = shown_message(*letter.record, false);
    }
  }
  co_return examples;
}

json::object letter_reason_json(const kafka_client::ErrorCounts::Row& row, LetterExamples& examples) {
  json::array shown;
  for (const kafka_client::JobPlace& place : row.examples)
    if (const auto found = examples.find(place); found != examples.end())
      shown.push_back(std::move(found->second));
  return {{"reason", row.text},
          {"pattern", row.pattern},
          {"is_rest", row.examples.empty()},
          {"topic", row.origin.empty() ? json::value() : json::value(row.origin)},
          {"count", row.count},
          {"examples", std::move(shown)}};
}

// The letters of the further reasons keep their origin, which tells whether the user may send them back.
class LetterOrigins {
 public:
  void add(const std::string& origin, std::int64_t count) {
    counts_[counts_.size() < kReasonsMax || counts_.contains(origin) ? origin : ""] += count;
  }
  void append_rest(ReasonRows& rows) {
    for (const kafka_client::ErrorCounts::Row& row : rows) add(row.origin, -row.count);
    for (const auto& [origin, count] : counts_)
      if (count > 0) rows.push_back({.origin = origin, .text = "(further reasons)", .count = count});
  }

 private:
  std::map<std::string, std::int64_t> counts_;
};

Task<Answer> show_dead_letters(Call& call) {
  const bool is_grouped = co_await call.flag("grouped");
  const kafka_client::LetterChoice choice{.origin = call.parameter("origin"),
                                          .text = text_filter_in_query(call)};
  kafka_client::Letters letters(*call.client, call.arguments[0], choice);
  co_await letters.open();
  co_await call.hold_for_answer(kExamplesBytesMax);
  const std::int64_t deadline_us = call.services.loop.now_us() + kLettersUs;
  kafka_client::ErrorCounts counts(is_grouped ? kafka_client::ErrorCounts::By::kPattern
                                              : kafka_client::ErrorCounts::By::kError);
  LetterOrigins origins;
  std::size_t messages = 0, bytes = 0;
  while (!letters.is_over() && call.services.loop.now_us() <= deadline_us) {
    const auto some = co_await letters.read();
    messages += some.size();
    for (const kafka_client::Letters::Letter& letter : some) {
      counts.add(letter.facts.reason, 1, letter.facts.topic,
                 kafka_client::JobPlace{letter.record->partition, letter.record->offset},
                 error_place(letter.facts.output));
      origins.add(letter.facts.topic, 1);
      bytes += size_of(*letter.record);
    }
  }
  ReasonRows rows = counts.most_frequent(kReasonsMax);
  LetterExamples examples = co_await read_letter_examples(call, rows);
  origins.append_rest(rows);
  json::array reasons;
  for (const kafka_client::ErrorCounts::Row& row : rows) reasons.push_back(letter_reason_json(row, examples));
  json::object shown{{"reasons", std::move(reasons)},
                     {"read", json::object{{"messages", messages}, {"bytes", bytes}}},
                     {"ranges", ranges_json(letters.ranges())},
                     {"is_complete", letters.is_over() && !letters.has_late_letters()}};
  if (letters.lost().count() > 0) shown["lost_offsets"] = letters.lost().count();
  if (letters.without_value() > 0) shown["without_value"] = letters.without_value();
  co_return Answer(std::move(shown));
}

kafka_client::LetterChoice letter_choice_in(const json::value& body, const JsonFields& fields,
                                            std::string& error) {
  kafka_client::LetterChoice choice;
  if (fields.has("reason")) choice.reason = fields.text("reason");
  if (fields.has("topic")) choice.origin = fields.text("topic");
  // A null must not widen the choice.
  for (const kafka_client::TextFilterField& field : kafka_client::kTextFilterFields)
    if (body.is_object() && body.get_object().contains(field.json))
      choice.text.*field.text = fields.text(field.json);
  if (fields.has("ranges")) choice.ranges = ranges_in(fields, error);
  return choice;
}

Task<Answer> finish_dead_letters(Call& call, bool drops) {
  const std::string names =
      std::string("reason name value_contains error_contains error_like batch after topic ranges dry_run") +
      (drops ? "" : " to with_expired from_start");
  const json::value body = co_await call.json_body(names);
  std::string error;
  const JsonFields fields(body, error);
  call.is_dry_run = fields.flag("dry_run");
  const kafka_client::LetterMove how{.drops = drops,
                                     .target = fields.has("to") ? std::string(fields.text("to")) : "",
                                     .is_dry_run = call.is_dry_run,
                                     .passes_followers = true,
                                     .with_expired = fields.flag("with_expired"),
                                     .from_start = fields.flag("from_start"),
                                     .search_us = kLettersUs};
  if (fields.has("to") && !is_valid_topic_name(how.target)) fields.reject("to", "the name of a topic");
  const kafka_client::LetterChoice choice = letter_choice_in(body, fields, error);
  kafka_client::Letters letters(*call.client, call.arguments[0], choice);
  co_await check_body(error);
  std::string warning;
  co_await letters.open();
  const std::int64_t deadline_us = call.services.loop.now_us() + kLettersUs;
  Outcome<> moved;
  do {
    const Task<> moving = letters.move(how);
    moved = co_await attempt(moving);
    if (letters.moved() > 0) call.change = fmt::format("{} letters", letters.moved());
  } while (moved && !letters.is_over() && call.services.loop.now_us() <= deadline_us);
  const Task<> continuing = letters.continue_flows(how);
  Outcome<> continued = co_await attempt(continuing);
  if (letters.moved() > 0) call.change = fmt::format("{} letters", letters.moved());
  // The real run stops at the same letter, and then fails.
  const bool would_stop = call.is_dry_run && letters.refusal();
  if (would_stop)
    warning = fmt::format(
        "The letter at offset {} of partition {} cannot be put back, so the redrive stops there: {}.",
        letters.refusal()->offset, letters.refusal()->partition, letters.refusal()->why);
  else
    co_await std::move(moved);
  co_await std::move(continued);
  // A client repeats the request with the rest, and must not do so for ever.
  if (letters.has_late_letters() && letters.is_over() && letters.moved() == 0)
    co_await refuse(Code::kUnavailable, fmt::format("The {} is incomplete: {}.", drops ? "drop" : "redrive",
                                                    kafka_client::kLateLetters));
  json::object answer{{"count", letters.moved()},
                      {"is_complete", would_stop || (letters.is_over() && !letters.has_late_letters())}};
  if (call.is_dry_run) answer["ranges"] = ranges_json(letters.ranges());
  if (letters.without_value() > 0) answer["without_value"] = letters.without_value();
  if (letters.flows().kept() > 0) answer["kept"] = letters.flows().kept();
  const auto warn = [&warning](const std::string& text) { kafka_client::append_sentence(warning, text); };
  warn(letters.flows().kept_text());
  // Without a filter, a further request reaches the other letters.
  const bool is_narrow = choice.reason || !choice.text.is_empty() || letters.is_over();
  if (letters.has_unread_letters() && is_narrow)
    warn(fmt::format(
        "The topic has too many letters for one request to read, so later steps of a flow may have "
        "stayed. `kontiki dlq redrive {} --reason '{}'` sends all such steps back.",
        call.arguments[0], kReasonOfDeadFollower));
  if (letters.expired() > 0) {
    answer["expired"] = letters.expired();
    warn(kafka_client::expired_letters_text(letters.expired()) + ".");
  }
  if (const auto rest = letters.rest(); !rest.empty() && !would_stop) answer["rest"] = ranges_json(rest);
  if (!drops && how.target.empty() && letters.moved() > 0) {
    const std::string of_readers = co_await kafka_client::redrive_warning(*call.client, call.arguments[0]);
    warn(of_readers);
  }
  co_return Answer(warned(std::move(answer), warning));
}

}  // namespace

void add_letter_routes(Routes& routes) {
  routes.add({"GET", "/api/topics/{}/dead-letters", Effect::kReads,
              "grouped origin name value_contains error_contains error_like batch after", show_dead_letters});
  routes.add({"POST", "/api/topics/{}/dead-letters/redrive", Effect::kChanges, "",
              [](Call& call) { return finish_dead_letters(call, false); }});
  routes.add({"POST", "/api/topics/{}/dead-letters/drop", Effect::kChanges, "",
              [](Call& call) { return finish_dead_letters(call, true); }});
}

}  // namespace kontiki::gateway
