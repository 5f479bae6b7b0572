#include "commands/connection/profiles.h"

#include "cli/suggestion.h"
#include "cli/text_file.h"
#include "metadata/names.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

namespace kontiki::commands {
namespace {

constexpr const char* kProfileSuffix = ".conf";
constexpr const char* kDefaultProfileFile = "/default";

std::string environment_value(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

Outcome<std::string> profiles_folder() {
  if (const std::string base = environment_value("XDG_CONFIG_HOME"); !base.empty())
    return base + "/kontiki/profiles";
  if (const std::string home = environment_value("HOME"); !home.empty())
    return home + "/.config/kontiki/profiles";
  return failed(ExitCode::kUsage, "profiles need a home folder; set HOME or XDG_CONFIG_HOME");
}

Outcome<std::string> profile_path(const std::string& name) {
  if (!metadata::is_valid_topic_name(name))
    return failed(
        ExitCode::kUsage,
        fmt::format("the name of a profile may contain only letters, digits, '.', '_' and '-', unlike '{}'",
                    name));
  auto path = profiles_folder();
  if (path) *path += "/" + name + kProfileSuffix;
  return path;
}

Outcome<std::string> existing_profile_path(const std::string& name) {
  const auto names = profile_names();
  if (!names) return unexpected(names.error());
  if (std::ranges::count(*names, name) > 0) return profile_path(name);
  return failed(ExitCode::kNotFound, fmt::format("profile '{}' does not exist{}; see `kontiki profile list`",
                                                 name, cli::did_you_mean(name, *names)));
}

Outcome<ClientConfig> read_client_file(const std::string& text) {
  const auto path = cli::path_of(text);
  if (!path) return failed(ExitCode::kUsage, "--client-config " + path.error());
  auto config = read_client_config(*path);
  if (!config) return failed(ExitCode::kUsage, config.error());
  return std::move(*config);
}

}  // namespace

Outcome<std::vector<std::string>> profile_names() {
  const auto folder = profiles_folder();
  if (!folder) return unexpected(folder.error());
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at(*folder, error), end; at != end; at.increment(error))
    if (at->path().extension() == kProfileSuffix) names.push_back(at->path().stem());
  if (error && error != std::errc::no_such_file_or_directory)
    return failed(ExitCode::kInputOutput, fmt::format("cannot read {}: {}", *folder, error.message()));
  std::sort(names.begin(), names.end());
  return names;
}

Outcome<ClientConfig> read_profile(const std::string& name) {
  const auto path = existing_profile_path(name);
  if (!path) return unexpected(path.error());
  auto config = read_client_file(*path);
  if (!config) return config;
  if (config->brokers.empty())
    return failed(ExitCode::kUsage, *path + " names no brokers; add the line bootstrap.servers=HOST:PORT");
  config->profile = name;
  return config;
}

Outcome<void> write_profile(const std::string& name, const ClientConfig& config) {
  const auto path = profile_path(name);
  if (!path) return unexpected(path.error());
  if (config.brokers.empty() || config.brokers.contains('\n'))
    return failed(ExitCode::kUsage, "a profile needs brokers; add --brokers HOST:PORT,...");
  std::string text = fmt::format("bootstrap.servers={}\n", config.brokers);
  for (const auto& [key, value] : config.settings) {
    // The profile is used from other folders, too.
    std::error_code missing;
    const bool is_file = key.ends_with(".location") && std::filesystem::exists(value, missing);
    text += fmt::format("{}={}\n", key, is_file ? std::filesystem::absolute(value).string() : value);
  }
  return write_file(*path, text);
}

Outcome<void> remove_profile(const std::string& name) {
  const auto path = existing_profile_path(name);
  if (!path) return unexpected(path.error());
  std::error_code error;
  std::filesystem::remove(*path, error);
  if (error)
    return failed(ExitCode::kInputOutput, fmt::format("cannot delete {}: {}", *path, error.message()));
  return default_profile() == name ? set_default_profile("") : Outcome<void>{};
}

Outcome<std::string> default_profile() {
  const auto folder = profiles_folder();
  std::error_code missing;
  if (!folder || !std::filesystem::exists(*folder + kDefaultProfileFile, missing)) return "";
  const auto text = cli::read_text(*folder + kDefaultProfileFile, "the name of the default profile");
  if (!text)
    return failed(ExitCode::kInputOutput,
                  fmt::format("{}{}: {}", *folder, kDefaultProfileFile, text.error()));
  return text->substr(0, text->find_first_of(" \t\n"));
}

Outcome<void> set_default_profile(const std::string& name) {
  const auto folder = profiles_folder();
  if (!folder) return unexpected(folder.error());
  if (!name.empty())
    if (const auto usable = read_profile(name); !usable) return unexpected(usable.error());
  return write_file(*folder + kDefaultProfileFile, name + "\n");
}

Outcome<ClientConfig> choose_cluster(ClusterChoice flags) {
  if (flags.file.empty() && flags.profile.empty()) {
    flags.file = environment_value("KONTIKI_CLIENT_CONFIG");
    flags.profile = environment_value("KONTIKI_PROFILE");
  }
  if (!flags.file.empty() && !flags.profile.empty())
    return failed(
        ExitCode::kUsage,
        "--client-config (KONTIKI_CLIENT_CONFIG) and --profile (KONTIKI_PROFILE) both name a cluster; give one");
  if (flags.file.empty() && flags.profile.empty() && flags.brokers.empty()) {
    const auto usual = default_profile();
    if (!usual) return unexpected(usual.error());
    flags.profile = *usual;
  }
  auto config = !flags.profile.empty() ? read_profile(flags.profile)
                : !flags.file.empty()  ? read_client_file(flags.file)
                                       : ClientConfig{};
  if (config && !flags.brokers.empty()) config->brokers = flags.brokers;
  return config;
}

}  // namespace kontiki::commands
