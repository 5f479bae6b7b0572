// Dead letters: their counts by reason, and sending them back or dropping them.
#include "gateway/admin/handlers.h"
#include "gateway/messages/search.h"
#include "model/topic_name.h"
#include "remote/jobs/letters.h"

#include <fmt/format.h>

#include <map>
#include <optional>
#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::int64_t kLettersUs = 2 * kSecondUs;  // for which one request reads or moves dead letters
constexpr std::size_t kReasonsMax = 50;
constexpr std::size_t kExamplesMax = 3;
constexpr std::size_t kExamplesBytesMax = 4u << 20;  // of all; further letters are only counted

class Reasons {
 public:
  void add(const records::RecordView& record, const kafka::DeadLetter& letter) {
    // The further reasons keep their origin, which tells whether the user may send them back.
    Key key{letter.reason, letter.topic};
    if (all_.size() >= kReasonsMax && !all_.contains(key)) key.first.reset();
    if (all_.size() >= 2 * kReasonsMax && !all_.contains(key)) key.second.clear();
    Reason& reason = all_[key];
    if (++reason.count <= kExamplesMax && examples_bytes_ < kExamplesBytesMax) {
      examples_bytes_ += shown_bytes(record, false);
      reason.examples.push_back(shown_message(record, false));
    }
    ++messages_;
    bytes_ += size_of(record);
  }

  // The most frequent reason comes first.
  json::object take(bool is_complete) {
    std::multimap<std::size_t, json::object, std::greater<>> by_count;
    for (auto& [key, reason] : all_)
      by_count.emplace(reason.count,
                       json::object{{"reason", key.first.value_or("(further reasons)")},
                                    {"is_rest", !key.first},
                                    {"topic", key.second.empty() ? json::value() : json::value(key.second)},
                                    {"count", reason.count},
                                    {"examples", std::move(reason.examples)}});
    json::array reasons;
    for (auto& one : by_count) reasons.push_back(std::move(one.second));
    return {{"reasons", std::move(reasons)},
            {"read", json::object{{"messages", messages_}, {"bytes", bytes_}}},
            {"is_complete", is_complete}};
  }

 private:
  using Key = std::pair<std::optional<std::string>, std::string>;  // reason (none: the rest), topic of origin
  struct Reason {
    std::size_t count = 0;
    json::array examples;
  };
  std::map<Key, Reason> all_;
  std::size_t examples_bytes_ = 0;
  std::size_t messages_ = 0;
  std::size_t bytes_ = 0;
};

Task<Answer> show_dead_letters(Call& call) {
  remote::Letters letters(*call.client, call.arguments[0]);
  co_await letters.open();
  co_await call.hold_for_answer(kExamplesBytesMax);
  const std::int64_t deadline_us = call.services.loop.now_us() + kLettersUs;
  Reasons reasons;
  while (!letters.is_over() && call.services.loop.now_us() <= deadline_us) {
    const auto some = co_await letters.read();
    for (const remote::Letters::Letter& letter : some) reasons.add(*letter.record, letter.facts);
  }
  json::value shown = reasons.take(letters.is_over());
  if (letters.lost().count() > 0) shown.as_object()["lost_offsets"] = letters.lost().count();
  co_return Answer(shown);
}

remote::LetterChoice letter_choice_in(const JsonFields& fields, std::string& error) {
  remote::LetterChoice choice;
  if (fields.has("reason")) choice.reason = fields.text("reason");
  if (fields.has("topic")) choice.origin = fields.text("topic");
  if (!fields.has("ranges")) return choice;
  for (const json::value& one : fields.array("ranges")) {
    const JsonFields range(one, error);
    const auto partition = static_cast<std::int32_t>(range.number("partition", 0, INT32_MAX));
    const std::int64_t first = range.number("first", 0, remote::LetterRange::kLastMax);
    choice.ranges.push_back({partition, first, range.number("last", first, remote::LetterRange::kLastMax)});
  }
  if (choice.ranges.empty()) fields.reject("ranges", "at least one range, or left out");
  return choice;
}

Task<Answer> finish_dead_letters(Call& call, bool drops) {
  const std::string_view names = drops ? "reason topic ranges" : "reason topic ranges to";
  const json::value body = co_await call.json_body(names);
  std::string error;
  const JsonFields fields(body, error);
  const remote::LetterMove how{.drops = drops,
                               .target = fields.has("to") ? std::string(fields.text("to")) : ""};
  if (fields.has("to") && !is_valid_topic_name(how.target)) fields.reject("to", "the name of a topic");
  remote::Letters letters(*call.client, call.arguments[0], letter_choice_in(fields, error));
  co_await check_body(error);
  co_await letters.open();
  const std::int64_t deadline_us = call.services.loop.now_us() + kLettersUs;
  do {
    co_await letters.move(how);
    if (letters.moved() > 0) call.change = fmt::format("{} letters", letters.moved());
  } while (!letters.is_over() && call.services.loop.now_us() <= deadline_us);
  json::object answer{{"count", letters.moved()}, {"is_complete", letters.is_over()}};
  json::array rest;
  for (const remote::LetterRange& range : letters.rest())
    rest.push_back(
        json::object{{"partition", range.partition}, {"first", range.first}, {"last", range.last}});
  if (!rest.empty()) answer["rest"] = std::move(rest);
  co_return Answer(std::move(answer));
}

}  // namespace

void add_letter_routes(Routes& routes) {
  routes.add({"GET", "/api/topics/{}/dead-letters", Effect::kReads, "", show_dead_letters});
  routes.add({"POST", "/api/topics/{}/dead-letters/redrive", Effect::kChanges, "",
              [](Call& call) { return finish_dead_letters(call, false); }});
  routes.add({"POST", "/api/topics/{}/dead-letters/drop", Effect::kChanges, "",
              [](Call& call) { return finish_dead_letters(call, true); }});
}

}  // namespace kontiki::gateway
