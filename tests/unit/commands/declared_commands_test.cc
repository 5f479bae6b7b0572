#include "commands/common/client_commands.h"

#include <CLI/CLI.hpp>
#include <gtest/gtest.h>

namespace kontiki::commands {
namespace {

TEST(ClientCommands, EachCanBeDeclaredAloneByItsName) {
  cli::Command selected;
  CLI::App all;
  add_client_commands({all, selected});
  const auto commands = all.get_subcommands(nullptr);
  ASSERT_FALSE(commands.empty());
  for (const CLI::App* command : commands) {
    CLI::App alone;
    ASSERT_TRUE(add_client_command({alone, selected}, command->get_name())) << command->get_name();
    const auto added = alone.get_subcommands(nullptr);
    ASSERT_EQ(added.size(), 1U);
    EXPECT_EQ(added.front()->get_description(), command->get_description());
    EXPECT_EQ(added.front()->get_options().size(), command->get_options().size());
  }
  EXPECT_FALSE(add_client_command({all, selected}, "server"));
}

}  // namespace
}  // namespace kontiki::commands
