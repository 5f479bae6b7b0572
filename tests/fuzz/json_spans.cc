// The gateway's search for values in JSON text. Input: any text. The values that it finds in valid JSON must be those
// that the parser finds.
#include "gateway/calls/json_spans.h"

#include "base/check.h"
#include "fuzz/fuzzer.h"
#include "records/json_fields.h"

using namespace kontiki;

namespace {

// A text that passes item by item is JSON, and has exactly these items.
void check_items(std::string_view text) {
  auto items = gateway::ArrayItems::of_first_member(text, "records");
  if (!items) return;
  boost::json::array found;
  while (const auto item = items->next()) {
    auto parsed = records::parse_json(*item);
    if (!parsed) return;
    found.push_back(std::move(*parsed));
  }
  const auto whole = records::parse_json(text);
  const bool may_be_too_deep = text.size() > 500;
  if (!items->ends_object() || (!whole && may_be_too_deep)) return;
  CHECK(whole == boost::json::value(boost::json::object{{"records", found}}), "the items are the whole body");
}

}  // namespace

KONTIKI_FUZZER(json_spans) {
  const std::string_view text = as_text(input);
  check_items(text);
  const auto whole = records::parse_json(text);
  if (!whole) return;
  CHECK(records::parse_json(gateway::without_blanks(text)) == whole, "blanks mean nothing");
  if (whole->is_structured())
    CHECK(gateway::ValueEnd().find(text) == text.find_last_of("]}") + 1,
          "a value ends with its last bracket");
  if (const auto* array = whole->if_array()) {
    const auto items = gateway::items_of(text);
    CHECK(items.size() == array->size(), "an array has all its items");
    for (std::size_t i = 0; i < items.size(); ++i)
      CHECK(records::parse_json(items[i]) == (*array)[i], "an item is whole");
  }
  if (const auto* object = whole->if_object())
    for (const auto& member : *object)
      CHECK(records::parse_json(gateway::member_of(text, member.key())) == member.value(),
            "a member is whole");
}
KONTIKI_FUZZER_END
