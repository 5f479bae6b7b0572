// The configuration file: YAML, with the flags' names as its keys. Errors name the file and the line.
#include "cli/text_file.h"
#include "server/key_names.h"

#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include <set>
#include <string>

namespace kontiki::server {
namespace {

// The text of a scalar, or of a list joined by commas where the key takes a list.
Result<std::string, std::string> text_of(const YAML::Node& value, const ServerKey& key) {
  if (value.IsScalar()) return value.Scalar();
  if (!key.is_list()) return unexpected<std::string>("must be one value, not a list or a map");
  if (!value.IsSequence() || value.size() == 0)
    return unexpected<std::string>("must be a value or a list of values");
  std::string joined;
  for (const YAML::Node& item : value) {
    if (!item.IsScalar()) return unexpected<std::string>("must be a list of plain values");
    joined += (joined.empty() ? "" : ",") + item.Scalar();
  }
  return joined;
}

ConfigResult apply_pair(const YAML::Node& name, const YAML::Node& value, std::set<std::string>& seen,
                        ServerConfig& config) {
  if (!name.IsScalar()) return unexpected<std::string>("a key must be a plain word");
  const auto named = find_key(name.Scalar(), Source::kFile);
  if (!named)
    return unexpected(fmt::format("unknown key '{}'{}; `kontiki server --help` lists the keys.",
                                  name.Scalar(), key_suggestion(name.Scalar(), Source::kFile)));
  if (!seen.insert(name.Scalar()).second) {
    return unexpected(fmt::format("'{}' is in the file twice; keep one of them", name.Scalar()));
  }
  if (value.IsNull())
    return unexpected(fmt::format("'{}' has no value; give one or remove the line", name.Scalar()));
  const auto text = text_of(value, named->key);
  if (!text) return unexpected(fmt::format("'{}' {}", name.Scalar(), text.error()));
  if (auto set = apply_value(*named, *text, Source::kFile, config); !set)
    return unexpected(fmt::format("'{}' {}", name.Scalar(), set.error()));
  return {};
}

}  // namespace

ConfigResult read_config_file(const std::string& path, ServerConfig& config) {
  const auto text = cli::read_text(path, "the configuration file");
  if (!text) return unexpected(fmt::format("{}: {}", path, text.error()));
  // yaml-cpp reports by exceptions; they end here.
  try {
    const YAML::Node root = YAML::Load(*text);
    if (root.IsNull()) return {};
    if (!root.IsMap()) return unexpected(fmt::format("{}:1: must be a list of 'key: value' lines", path));
    std::set<std::string> seen;
    for (const auto& pair : root) {
      if (auto applied = apply_pair(pair.first, pair.second, seen, config); !applied) {
        return unexpected(fmt::format("{}:{}: {}", path, pair.first.Mark().line + 1, applied.error()));
      }
    }
    return {};
  } catch (const YAML::Exception& error) {
    return unexpected(fmt::format("{}:{}: not valid YAML: {}", path, error.mark.line + 1, error.msg));
  }
}

}  // namespace kontiki::server
