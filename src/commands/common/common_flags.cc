#include "commands/common/common_flags.h"

#include "cli/colour.h"
#include "cli/notice.h"
#include "cli/suggestion.h"
#include "commands/connection/profiles.h"
#include "commands/terminal/setting_units.h"
#include "metadata/security/acl_words.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <unistd.h>

namespace kontiki::commands {
namespace {

// Shared by all commands, so that `kontiki cluster -b HOST remove 4` also goes to HOST.
ClusterChoice g_choice;
bool g_is_confirmed = false;

}  // namespace

void runs_with_cluster_flags(Syntax command, Command run) {
  command.name(
      "-b,--brokers HOST:PORT,...", g_choice.brokers,
      "brokers to contact first (default: those of the profile or client file, else localhost:9092)");
  command.name("-F,--client-config FILE", g_choice.file,
               "file with KEY=VALUE settings for TLS and login (or set KONTIKI_CLIENT_CONFIG)");
  command.name("--profile PROFILE", g_choice.profile,
               "use the cluster of this profile (or set KONTIKI_PROFILE)");
  command.runs([run = std::move(run)](Io& io) {
    auto config = choose_cluster(g_choice);
    if (!config) return fail(io, config.error());
    set_client_config(std::move(*config));
    return run(io);
  });
}

int exit_with(Io& io, const Outcome<void>& outcome) {
  return outcome ? 0 : fail(io, outcome.error());
}

int run_in_session(Io& io, const std::function<Outcome<void>(Session&)>& run, const std::string& brokers) {
  const auto session = Session::connect(brokers, io.err);
  return session ? exit_with(io, run(**session)) : fail(io, session.error());
}

Outcome<void> confirm(Io& io, const std::string& action) {
  const ClientConfig& config = client_config();
  if (config.profile.empty()) return {};
  const bool asks = may_ask(io);
  cli::write_notice(io.err,
                    fmt::format("kontiki: profile {} ({}): {}{}",
                                cli::coloured(io.err, cli::Colour::kYellow, config.profile), config.brokers,
                                cli::without_controls(action), asks ? "? [y/N] " : "\n"));
  return asks ? await_yes(io) : Outcome<void>{};
}

Outcome<void> require_yes(Io& io, const std::string& action) {
  if (g_is_confirmed) return confirm(io, action);
  if (!may_ask(io)) return failed(ExitCode::kUsage, "nothing was changed; add --yes to " + action);
  cli::print_notice(io.err, "kontiki: {}? [y/N] ", action);
  return await_yes(io);
}

bool may_ask(Io& io) {
  return !g_is_confirmed && ::isatty(io.in) == 1 && ::isatty(fileno(io.err)) == 1;
}

Outcome<void> await_yes(Io& io) {
  LineReader lines(io.in);
  const auto answer = lines.next();
  if (answer == "y" || answer == "Y" || answer == "yes") return {};
  return failed(ExitCode::kUsage, "nothing was changed");
}

void add_yes_flag(Syntax command) {
  command.boolean("-y,--yes", g_is_confirmed, "do not ask for confirmation");
}

void add_user_argument(Syntax command, std::string& user, std::string_view help) {
  const auto take = [&user](const std::string& text) -> Syntax::Taken {
    user = metadata::without_user_prefix(text);
    return {};
  };
  command.on_value("USER", take, help).required();
}

Syntax::Take take_pair(NamedValues& into) {
  return [&into](const std::string& text) -> Syntax::Taken {
    const std::size_t at = text.find('=');
    if (at == text.npos || at == 0) return unexpected(fmt::format("must be NAME=VALUE, not '{}'", text));
    into.emplace_back(text.substr(0, at), text.substr(at + 1));
    return {};
  };
}

void add_set_flag(Syntax command, NamedValues& into) {
  const auto take = [&into](const std::string& text) -> Syntax::Taken {
    if (auto taken = take_pair(into)(text); !taken) return taken;
    const auto value = without_units(into.back().first, into.back().second);
    if (!value) return unexpected(value.error());
    into.back().second = *value;
    return {};
  };
  command
      .on_value("-s,-c,--config,--set NAME=VALUE", take,
                "a setting; durations and sizes take units such as 7d and 1GiB; may be repeated")
      .repeated();
}

Failure with_setting_hint(Failure failure, const NamedValues& settings) {
  std::vector<std::string> known;
  for (const metadata::TopicConfig& config : metadata::topic_configs()) known.emplace_back(config.name);
  for (const auto& [name, value] : settings)
    if (failure.message.contains(name)) failure.message += cli::did_you_mean(name, known);
  return failure;
}

}  // namespace kontiki::commands
