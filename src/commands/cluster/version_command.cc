#include "calendar/zone.h"
#include "commands/common/client_commands.h"

#include <fmt/format.h>
#include <librdkafka/rdkafka.h>

#include <string>
#include <utility>

namespace kontiki::commands {

void add_version_command(Syntax kontiki, std::string version) {
  kontiki.command("version", "Show the version", "kontiki version")
      .runs([version = std::move(version)](Io& io) {
        fmt::print(io.out, "kontiki {} (client: librdkafka {}; time zones: tzdata {})\n", version,
                   rd_kafka_version_str(), calendar::tzdata_version());
        return 0;
      });
}

}  // namespace kontiki::commands
