#include "client/commands/client_commands.h"

#include "cli/text_file.h"
#include "client/connection/client_config.h"

#include <CLI/CLI.hpp>

#include <string_view>
#include <utility>

namespace kontiki::client {

void add_brokers_option(CLI::App& app, std::string& brokers) {
  app.add_option("-b,--brokers", brokers,
                 "brokers to ask first (default: bootstrap.servers of --client-config, else localhost:9092)")
      ->type_name("HOST:PORT,...")
      ->check([](const std::string& text) -> std::string {
        return text.empty() ? "must be HOST:PORT,..., not empty" : "";
      });
  app.add_option_function<std::string>(
         "-F,--client-config",
         [](const std::string& path) {
           const auto place = cli::path_of(path);
           if (!place) throw CLI::ValidationError("--client-config", place.error());
           auto config = read_client_config(*place);
           if (!config) throw CLI::ValidationError("--client-config", config.error());
           set_client_config(std::move(*config));
         },
         "settings of the client, a line KEY=VALUE for each, where brokers want TLS or a login")
      ->type_name("FILE")
      ->envname("KONTIKI_CLIENT_CONFIG");
}

void add_user_argument(CLI::App& app, std::string& user, const std::string& help) {
  app.add_option("USER", user, help)->required()->transform([](std::string text) {
    constexpr std::string_view kKind = "User:";
    return text.starts_with(kKind) ? text.substr(kKind.size()) : text;
  });
}

}  // namespace kontiki::client
