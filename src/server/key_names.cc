#include "server/key_names.h"

#include "cli/suggestion.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <vector>

namespace kontiki::server {
namespace {

std::string as_written(std::string_view name, Source source) {
  if (source != Source::kEnvironment) return fmt::format("{}{}", source == Source::kFlag ? "--" : "", name);
  std::string variable(kVariablePrefix);
  for (const char c : name) variable += c == '-' || c == '.' ? '_' : static_cast<char>(std::toupper(c));
  return variable;
}

std::vector<NamedKey> all_named_keys() {
  std::vector<NamedKey> all;
  for (const KeySection& section : key_sections())
    for (const ServerKey& key : section.keys)
      for (const Spelling& spelling : key.spellings) all.push_back({key, spelling});
  return all;
}

}  // namespace

std::optional<NamedKey> find_key(std::string_view written, Source source) {
  for (const NamedKey& named : all_named_keys())
    if (as_written(named.spelling.name, source) == written) return named;
  return std::nullopt;
}

std::string key_suggestion(std::string_view written, Source source) {
  std::vector<std::string> known;
  for (const NamedKey& named : all_named_keys()) known.push_back(as_written(named.spelling.name, source));
  return cli::did_you_mean(written, known);
}

ConfigResult apply_value(const NamedKey& named, const std::string& text, Source source,
                         ServerConfig& config) {
  const auto& [key, spelling] = named;
  if (const auto other = config.given.find(key.name());
      other != config.given.end() && other->second.source == source) {
    const Spelling& rival = *std::ranges::find(key.spellings, other->second.name, &Spelling::name);
    if (rival.unit_ms == spelling.unit_ms && other->second.text != text)
      return unexpected(fmt::format("is another name for {}, which has another value; keep one of them",
                                    as_written(rival.name, source)));
    if (rival.unit_ms < spelling.unit_ms) {
      ServerConfig only_checked;
      return key.set(only_checked, text, spelling);
    }
  }
  if (auto set = key.set(config, text, spelling); !set) return set;
  config.given[key.name()] = {spelling.name, text, source};
  config.given_settings.emplace(key.live_name.empty() ? key.name() : key.live_name);
  if (source != Source::kFile && !key.live_name.empty()) config.pinned.emplace(key.live_name);
  return {};
}

}  // namespace kontiki::server
