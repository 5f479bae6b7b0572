#include "gateway/calls/names.h"

#include "base/utf8.h"
#include "cli/closest_name.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

namespace kontiki::gateway {
namespace {

constexpr std::string_view kDryRunNames = "dry_run validate_only";
constexpr std::string_view kOwnNames = "delay unique_id";
constexpr std::size_t kNameBytesMax = 100;  // of a longer one, only so much is compared and shown

// The first name of the list for which `is_it` holds; empty if there is none.
std::string_view find_name(std::string_view list, const auto& is_it) {
  while (!list.empty()) {
    const std::string_view name = list.substr(0, list.find(' '));
    if (is_it(name)) return name;
    list.remove_prefix(std::min(name.size() + 1, list.size()));
  }
  return {};
}

// "autoOffsetReset" and "auto.offset.reset" have the same letters.
std::string letters_in(std::string_view name) {
  std::string letters;
  for (const char c : name)
    if (!std::string_view("._- ").contains(c))
      letters += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return letters;
}

// A word of one or two letters is near to every other one.
bool is_misspelling(const std::string& typed, const std::string& known) {
  return typed.size() > 2 && typed.front() == known.front() && cli::closest_name(typed, {&known, 1});
}

struct GivenName {
  std::string_view kind;  // "field" or "parameter"
  std::string_view name;
  bool is_false = false;  // its value
  bool may_be_unknown = true;
  const json::object* body = nullptr;  // of a field
};

// The reason why the name is refused; empty if it is taken.
std::string objection_to(Call& call, const GivenName& given, const Names& names) {
  const auto is_same = [&](std::string_view known) { return known == given.name; };
  if (!find_name(names.obeyed, is_same).empty() || !find_name(names.harmless, is_same).empty()) return "";
  const std::string name = short_text(given.name, kNameBytesMax);
  const std::string typed = letters_in(name);
  const auto is_spelling = [&](std::string_view known) { return letters_in(known) == typed; };
  const bool is_dry_run = !given.is_false && !find_name(kDryRunNames, is_spelling).empty();
  const bool has_effect = is_dry_run || !find_name(names.refused, is_spelling).empty();
  const std::string_view meant = find_name(
      names.obeyed, [&](std::string_view known) { return is_misspelling(typed, letters_in(known)); });
  const std::string_view respelled = !names.content.empty() ? meant : find_name(names.obeyed, is_spelling);
  const bool replaces = given.body != nullptr && !respelled.empty() && !given.body->contains(respelled);
  const bool is_own_typo = !find_name(kOwnNames, [&](std::string_view own) { return own == meant; }).empty();
  if (!has_effect && !replaces && !is_own_typo && given.may_be_unknown) {
    call.note_unknown_name(given.kind, name);
    return "";
  }
  return fmt::format("the {} \"{}\" is {}{}. The {}s here are: {}", given.kind, name,
                     has_effect ? "not supported here" : "unknown",
                     meant.empty() ? "" : fmt::format(" (did you mean '{}'?)", meant), given.kind,
                     names.obeyed.empty() ? "none" : names.obeyed);
}

}  // namespace

bool have_same_letters(std::string_view a, std::string_view b) {
  return letters_in(a.substr(0, kNameBytesMax)) == letters_in(b);
}

JsonFields fields_named(Call& call, const json::value& object, const Names& names, std::string& error) {
  const JsonFields fields(object, error);
  // The parser has made room for every field of the text, and has kept the last one of each name.
  if (error.empty() && object.get_object().capacity() > object.get_object().size())
    error = "a field is given more than once";
  if (!error.empty()) return fields;
  const bool has_content = names.content.empty() || object.get_object().contains(names.content);
  for (const auto& field : object.get_object())
    if (error.empty() && !field.value().is_null())
      error = objection_to(call,
                           {"field", field.key(), field.value().is_bool() && !field.value().get_bool(),
                            has_content, &object.get_object()},
                           names);
  return fields;
}

Outcome<> check_parameters(Call& call, const Names& names) {
  for (const auto& [name, value] : call.parameters()) {
    const std::string objection = objection_to(call, {"parameter", name, value == "false"}, names);
    if (!objection.empty())
      return refuse(Code::kBadRequest, fmt::format("The query is wrong: {}.", objection));
  }
  return {};
}

Task<> check_needless_body(Call& call) {
  static constexpr Names kNarrowing{.refused = "topic topics partition partitions offset offsets max_bytes"};
  const std::string text = co_await call.body();
  const auto parsed = records::parse_json(text);
  std::string error;
  if (parsed && parsed->is_object()) fields_named(call, *parsed, kNarrowing, error);
  co_await check_body(error);
}

}  // namespace kontiki::gateway
