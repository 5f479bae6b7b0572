#include "kafka_client/schemas/import_choice.h"

#include <fmt/format.h>

#include <set>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {
namespace {

void leave_out_clashes(const SchemaSet& own, ImportChoice& choice) {
  std::map<std::int32_t, SchemaVersion> own_uses;
  for (const auto& [place, one] : own.versions) own_uses.emplace(one.id, one);
  for (const auto& [place, one] : choice.taken.versions) {
    SchemaSet wanted;
    wanted.add({.versions = {one}, .schemas = {choice.taken.schemas.at(one.id)}});
    SchemaSet rivals;
    const auto add = [&](const SchemaVersion& rival) {
      rivals.add({.versions = {rival}, .schemas = {own.schemas.at(rival.id)}});
    };
    if (own.versions.contains(place)) add(own.versions.at(place));
    if (own_uses.contains(one.id)) add(own_uses.at(one.id));
    if (const auto missing = missing_schemas(wanted, rivals, SchemaImport::kOfRegistry); !missing)
      choice.left_out.emplace(one.subject, missing.error().message);
  }
}

void leave_out_referrers(ImportChoice& choice) {
  std::map<std::string, std::set<std::string>> referrers;
  for (const auto& [place, one] : choice.taken.versions)
    for (const SchemaReference& reference : choice.taken.schemas.at(one.id).references)
      referrers[reference.subject].insert(one.subject);
  std::vector<std::string> open;
  open.reserve(choice.left_out.size());
  for (const auto& [subject, reason] : choice.left_out) open.push_back(subject);
  while (!open.empty()) {
    const std::string target = std::move(open.back());
    open.pop_back();
    for (const std::string& subject : referrers[target])
      if (choice.left_out
              .emplace(subject, fmt::format("it refers to subject '{}', which is left out", target))
              .second)
        open.push_back(subject);
  }
}

void drop_left_out(ImportChoice& choice) {
  SchemaSet& all = choice.taken;
  std::erase_if(all.subjects,
                [&](const auto& one) { return !one.first.empty() && choice.left_out.contains(one.first); });
  std::erase_if(all.versions, [&](const auto& one) { return choice.left_out.contains(one.second.subject); });
  std::set<std::int32_t> used;
  for (const auto& [place, one] : all.versions) used.insert(one.id);
  std::erase_if(all.schemas, [&](const auto& one) { return !used.contains(one.first); });
}

}  // namespace

Task<> narrow_import(Client& client, const SchemaSet& own, bool parses, ImportChoice& choice) {
  leave_out_clashes(own, choice);
  leave_out_referrers(choice);
  SchemaResolver resolver(client);
  resolver.prefer(choice.taken);
  const SchemaResolver::Use nothing = [](const schema::Parsed&) -> Outcome<> { return {}; };
  for (const auto& entry : choice.taken.versions) {
    const SchemaVersion& one = entry.second;
    if (!parses || choice.left_out.contains(one.subject)) continue;
    const Task<> parsing = resolver.parse(choice.taken.schemas.at(one.id), nothing);
    Outcome<> parsed = co_await attempt(parsing);
    if (!parsed && parsed.error().status() == 422)
      choice.left_out[one.subject] = fmt::format("version {}: {} --unchecked imports it as text only.",
                                                 one.version, parsed.error().message);
    else
      co_await std::move(parsed);
  }
  leave_out_referrers(choice);
  drop_left_out(choice);
}

}  // namespace kontiki::kafka_client
