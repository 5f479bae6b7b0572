// `kontiki server`: runs a broker, checks its settings, or lists them.
#include "bucket/key_sources.h"
#include "server/key_names.h"
#include "server/server.h"
#include "server/server_commands.h"
#include "server/server_networks.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <memory>
#include <unistd.h>

namespace kontiki::server {
namespace {

struct ServerFlags {
  NamedValues values;
  std::optional<std::string> file;
  std::vector<std::string> unknown;
  bool check = false;
  bool list = false;
};

NamedValues kontiki_variables() {
  NamedValues variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const std::size_t equals = text.find('=');
    if (text.starts_with(kVariablePrefix) && equals != text.npos)
      variables.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return variables;
}

std::string other_names(const ServerKey& key, std::string_view before, std::string_view after) {
  std::string names;
  for (const Spelling& one : std::span(key.spellings).subspan(1))
    names += fmt::format("{}{}{}{}", names.empty() ? "" : ", ", before, one.name, after);
  return names;
}

int list_settings(cli::Io& io) {
  for (const KeySection& section : key_sections()) {
    fmt::print(
        io.out,
        "\n### {}\n\n| setting | other names | type | default | restart | effect |\n|---|---|---|---|---|---|\n",
        section.title);
    for (const ServerKey& key : section.keys)
      fmt::print(io.out, "| `{}` | {} | {} | {} | {} | {} |\n", key.name(), other_names(key, "`", "`"),
                 key.type, key.default_text, key.live_name.empty() ? "yes" : "no", key.effect);
  }
  return 0;
}

// It reads a file of keys, but asks no server for any.
bucket::Outcome<void> check_bucket_keys(const ServerConfig& config) {
  if (config.tier_bucket.empty() && !bucket::is_url(config.backups.place)) return {};
  auto source = bucket::choose_key_source(config.backups.access, "");
  // The service may have variables that this shell lacks.
  if (!source) log_line(LogLevel::kWarning, source.error().message);
  if (!source || config.backups.access.keys_file.empty()) return {};
  if (const auto keys = bucket::KeyCache(std::move(*source)).current(); !keys)
    return unexpected(keys.error());
  return {};
}

// Opens no address and no data folder, so it can run beside the broker.
int check_settings(cli::Io& io, const ServerConfig& config) {
  set_up_log(LogFormat::kText, LogLevel::kWarning);
  if (const auto usable = ServerNetworks(config).check_peer_certificate(); !usable)
    return cli::fail(io, {cli::ExitCode::kUsage, usable.error()});
  if (!config.users_file.empty())
    if (const auto users = read_users(config.users_file); !users)
      return cli::fail(io, {cli::ExitCode::kUsage, users.error()});
  if (const auto usable = check_bucket_keys(config); !usable)
    return cli::fail(io, {cli::ExitCode::kUsage, usable.error().message});
  for (const std::string& warning : warnings_of(config)) log_line(LogLevel::kWarning, warning);
  constexpr std::string_view kSources[] = {"file", "environment", "flag"};
  for (const auto& [name, given] : config.given)
    fmt::print(io.out, "{}: {}  ({})\n", given.name, given.text,
               kSources[static_cast<std::size_t>(given.source)]);
  fmt::print(io.out, "The settings are valid.\n");
  return 0;
}

int serve(cli::Io& io, ServerFlags flags) {
  if (!flags.unknown.empty()) {
    const std::string& word = flags.unknown.front();
    if (!word.starts_with("--"))
      return cli::fail(io, {cli::ExitCode::kUsage,
                            fmt::format("unexpected argument '{}' (see `kontiki server --help`)", word)});
    flags.values.try_emplace(word.substr(0, word.find('=')).substr(2));  // refused below, with a suggestion
  }
  const auto config = make_server_config(flags.file, flags.values, kontiki_variables());
  if (!config) return cli::fail(io, {cli::ExitCode::kUsage, config.error()});
  if (flags.check) return check_settings(io, *config);
  run_server(*config);
}

void add_key_flags(CLI::App& server, const ServerKey& key, std::string_view section, NamedValues& values) {
  std::string help = fmt::format("{} Default: {}.", key.effect, key.default_text);
  if (key.spellings.size() > 1) help += fmt::format(" Also: {}.", other_names(key, "--", ""));
  for (const Spelling& spelling : key.spellings) {
    const std::string name(spelling.name);
    server
        .add_option_function<std::string>(
            "--" + name, [&values, name](const std::string& text) { values[name] = text; }, help)
        ->type_name(std::string(key.type))
        ->group(std::string(name == key.name() ? section : ""));  // the help leaves out the empty group
  }
}

}  // namespace

void add_server_command(CLI::App& app, cli::Command& selected) {
  CLI::App* server = app.add_subcommand("server", "Run a broker");
  auto flags = std::make_shared<ServerFlags>();
  server
      ->add_option_function<std::string>(
          "--config", [flags](const std::string& path) { flags->file = path; },
          "Reads settings from a YAML file (node-id: 1). Environment variables (KONTIKI_NODE_ID=1) "
          "win over the file, and flags over both.")
      ->type_name("FILE.yaml");
  server->add_flag("--check", flags->check, "Checks the settings, certificates and users, and exits.");
  server->add_flag("--list-settings", flags->list, "Writes all settings as Markdown tables, and exits.");
  for (const KeySection& section : key_sections())
    for (const ServerKey& key : section.keys) add_key_flags(*server, key, section.title, flags->values);
  server->allow_extras();
  server->footer(cli::server_exit_codes_help());
  server->callback([flags, server, &selected] {
    flags->unknown = server->remaining();
    selected = [flags](cli::Io& io) { return flags->list ? list_settings(io) : serve(io, *flags); };
  });
}

}  // namespace kontiki::server
