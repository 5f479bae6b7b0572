// `kontiki profile`: names for clusters.
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/connection/profiles.h"
#include "commands/terminal/shared.h"

#include <fmt/format.h>

#include <memory>
#include <string>

namespace kontiki::commands {
namespace {

struct ProfileOptions {
  std::string name;
  std::string brokers;
  std::string file;
  bool json = false;
  bool names_only = false;
  bool none = false;
};

Outcome<void> add_profile(Io& io, const ProfileOptions& options) {
  auto config = options.file.empty() ? ClientConfig{} : read_client_config(options.file);
  if (!config) return failed(ExitCode::kUsage, config.error());
  if (const auto usable = library_settings(*config); !usable) return failed(ExitCode::kUsage, usable.error());
  if (!options.brokers.empty()) config->brokers = options.brokers;
  if (read_profile(options.name))
    return failed(ExitCode::kUsage,
                  fmt::format("profile '{0}' exists; `kontiki profile delete {0}` deletes it", options.name));
  if (auto written = write_profile(options.name, *config); !written) return written;
  fmt::print(io.out, "added profile {} for {}\n", options.name, config->brokers);
  return {};
}

Outcome<void> list_profiles(Io& io, const ProfileOptions& options) {
  const auto names = profile_names();
  if (!names) return unexpected(names.error());
  if (options.names_only) {
    for (const std::string& name : *names) fmt::print(io.out, "{}\n", name);
    return {};
  }
  const auto usual = default_profile();
  if (!usual) return unexpected(usual.error());
  Table table({"profile", "brokers", "user", ""});
  json::array all;
  for (const std::string& name : *names) {
    const auto config = read_profile(name);
    if (!config) return unexpected(config.error());
    table.add({name, config->brokers,
               config->needs_token() ? "(token)"
               : config->logs_in     ? config->login.user
                                     : "-",
               name == *usual ? "default" : ""});
    all.push_back({{"profile", name},
                   {"brokers", config->brokers},
                   {"user", config->login.user},
                   {"is_default", name == *usual}});
  }
  print_rows(io.out, options.json, all, table, "no profiles");
  return {};
}

Outcome<void> use_profile(Io& io, const ProfileOptions& options) {
  if (options.none != options.name.empty())
    return failed(ExitCode::kUsage, "give either a profile or --none");
  if (auto set = set_default_profile(options.name); !set) return set;
  fmt::print(io.out, "commands now use {} by default\n",
             options.none ? "no profile" : "profile " + options.name);
  return {};
}

Outcome<void> delete_profile(Io& io, const ProfileOptions& options) {
  if (auto removed = remove_profile(options.name); !removed) return removed;
  fmt::print(io.out, "deleted profile {}\n", options.name);
  return {};
}

}  // namespace

void add_profile_commands(Syntax kontiki) {
  const Syntax profile = kontiki.family("profile", "Give clusters names, and choose the default one");
  const auto options = std::make_shared<ProfileOptions>();
  const auto with = [&](Outcome<void> (*run)(Io&, const ProfileOptions&), Syntax command) {
    command.runs([options, run](Io& io) { return exit_with(io, run(io, *options)); });
    return command;
  };
  const Syntax add =
      with(add_profile,
           profile.command("add", "Save the address and login of a cluster under a name",
                           "kontiki profile add production -b queue1:9092,queue2:9092 -F login.conf"));
  add.name("NAME", options->name, "name of the new profile").required();
  add.name("-b,--brokers HOST:PORT,...", options->brokers, "brokers of the cluster");
  add.path("-F,--client-config FILE", options->file, "copy the settings of this file into the profile");
  const Syntax list =
      with(list_profiles, profile.command("list", "List the profiles", "kontiki profile list"));
  list.json(options->json);
  list.boolean("--names", options->names_only, "write only the names");
  const Syntax use =
      with(use_profile, profile.command("use", "Choose the profile for commands that name no cluster",
                                        "kontiki profile use staging"));
  use.name("PROFILE", options->name, "name of the profile");
  use.boolean("--none", options->none, "use localhost:9092 again");
  const Syntax remove =
      with(delete_profile, profile.command("delete", "Delete a profile; its cluster is not changed",
                                           "kontiki profile delete staging"));
  remove.name("PROFILE", options->name, "name of the profile").required();
}

}  // namespace kontiki::commands
