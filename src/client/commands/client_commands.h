// The commands that talk to a cluster, and the options that they share. One thread.
#pragma once

#include "client/terminal/shared.h"

#include <string>

namespace kontiki::client {

// Each adds its subcommands to `app`; parsing one of them sets `selected`.
void add_topic_commands(CLI::App& app, Command& selected);
void add_produce_command(CLI::App& app, Command& selected);
void add_consume_command(CLI::App& app, Command& selected);
void add_group_commands(CLI::App& app, Command& selected);
void add_user_commands(CLI::App& app, Command& selected);
void add_acl_commands(CLI::App& app, Command& selected);
void add_cluster_command(CLI::App& app, Command& selected);
void add_version_command(CLI::App& app, Command& selected, std::string version);

// --brokers and --client-config, the same for every command.
void add_brokers_option(CLI::App& app, std::string& brokers);

// The name of a user, required. "User:bob", as Kafka's tools say it, is bob.
void add_user_argument(CLI::App& app, std::string& user, const std::string& help);

}  // namespace kontiki::client
