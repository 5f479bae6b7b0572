#include "schema/json/scalars.h"

#include <cmath>
#include <set>
#include <span>

namespace kontiki::schema {
namespace {

std::string comparable_value(const Json& value, Findings& findings) {
  std::string text = value.is_number() ? fmt::format("{:.19g}", value.number()) : compact(value, true);
  findings.step(4 * text.size() + value.text.size());
  return text;
}

std::span<const Json> listed_values(const Json& keyword) {
  return keyword.key == "const" ? std::span(&keyword, 1) : std::span(keyword.items);
}

void compare_listed(const Json& keyword, const Json& writer, Findings& findings) {
  const Json* written = writer.find(keyword.key);
  if (written == nullptr) written = writer.find(keyword.key == "enum" ? "const" : "enum");
  if (written == nullptr) return fail_keyword(keyword, writer, findings);
  std::set<std::string> accepted;
  for (const Json& value : listed_values(keyword)) accepted.insert(comparable_value(value, findings));
  for (const Json& value : listed_values(*written))
    if (!accepted.contains(comparable_value(value, findings)))
      findings.fail("{reader} lacks the value {0} of {writer}",
                    cited(value.is_string() ? value.text : compact(value, false)));
}

struct NumberBound {
  std::pair<long double, bool> tightness{-HUGE_VALL,
                                         false};  // the bound, negated if upper, and whether it is exclusive
  const Json* keyword = nullptr;
};

// In draft 4 the exclusive keyword is a flag. Later it is a bound of its own.
NumberBound number_bound(const Json& schema, bool is_upper) {
  const Json* exclusive = schema.find(is_upper ? "exclusiveMaximum" : "exclusiveMinimum");
  const bool is_flagged = exclusive != nullptr && exclusive->is_true();
  NumberBound bound;
  for (const Json* one : {schema.find(is_upper ? "maximum" : "minimum"), exclusive}) {
    if (one == nullptr || !one->is_number()) continue;
    const std::pair tightness(is_upper ? -one->number() : one->number(), is_flagged || one == exclusive);
    if (tightness > bound.tightness) bound = {tightness, one};
  }
  return bound;
}

void compare_numbers(const Json& reader, const Json& writer, JsonTypes types, Findings& findings) {
  for (const bool is_upper : {false, true}) {
    const NumberBound read = number_bound(reader, is_upper);
    const NumberBound written = number_bound(writer, is_upper);
    if (read.keyword == nullptr || read.tightness <= written.tightness) continue;
    if (read.tightness.first == written.tightness.first)
      findings.fail("{reader} excludes the bound {0}, and {writer} includes it", cited(read.keyword->text));
    else
      fail_keyword(*read.keyword, writer, findings);
  }
  const Json* divisor = reader.find("multipleOf");
  const Json* multiple = writer.find("multipleOf");
  if (divisor == nullptr || (multiple != nullptr && multiple->text == divisor->text)) return;
  const long double step = multiple != nullptr ? multiple->number() : (types & kFractions) == 0 ? 1 : 0;
  const long double ratio = divisor->number() > 0 ? step / divisor->number() : 0;
  const bool divides = ratio > 0 && std::fabs(ratio - std::round(ratio)) <= ratio * 1e-17L;
  if (!divides) fail_keyword(*divisor, writer, findings);
}

}  // namespace

void fail_keyword(const Json& keyword, const Json& writer, Findings& findings) {
  const Json* written = writer.find(keyword.key);
  if (written == nullptr)
    return findings.fail("{reader} has the constraint '{0}', and {writer} does not", keyword.key);
  if (keyword.text == written->text || keyword.text.empty() || written->text.empty())
    return findings.fail("the constraint '{0}' of {reader} differs from that of {writer}", keyword.key);
  findings.fail("{0} in {reader}, and {1} in {writer}",
                fmt::format("{} is {}", keyword.key, cited(keyword.text)), cited(written->text));
}

void compare_scalars(const Json& reader, const Json& writer, JsonTypes types, Findings& findings) {
  if ((types & kNumbers) != 0) compare_numbers(reader, writer, types, findings);
  for (const Json& member : reader.items) {
    const Keyword* keyword = keyword_named(member.key);
    if (keyword == nullptr || (keyword->types & types) == 0) continue;
    const Json* written = writer.find(member.key);
    if (member.key == "enum" || member.key == "const") compare_listed(member, writer, findings);
    const bool is_raised = keyword->rule == Keyword::Rule::kLower &&
                           member.number() > (written != nullptr ? written->number() : 0);
    const bool is_lowered =
        keyword->rule == Keyword::Rule::kUpper && (written == nullptr || member.number() < written->number());
    const bool is_made_unique = member.key == "uniqueItems" && (types & kArrays) != 0 && member.is_true() &&
                                (written == nullptr || !written->is_true());
    if (is_raised || is_lowered || is_made_unique) fail_keyword(member, writer, findings);
  }
}

}  // namespace kontiki::schema
