#include "client/commands/client_commands.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <librdkafka/rdkafka.h>

#include <string>
#include <utility>

namespace kontiki::client {

void add_version_command(CLI::App& app, Command& selected, std::string text) {
  CLI::App* version = app.add_subcommand("version", "Say which version this is");
  version->callback([&selected, text = std::move(text)] {
    selected = [text](Io& io) {
      fmt::print(io.out, "kontiki {} (client: librdkafka {})\n", text, rd_kafka_version_str());
      return 0;
    };
  });
}

}  // namespace kontiki::client
