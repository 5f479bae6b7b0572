// Which cluster a command reaches, and what its file of settings says.
#include "commands/common/common_flags.h"
#include "commands/terminal/shared.h"
#include "commands/topics/topic_command.h"
#include "unit/commands/mock_cluster.h"

#include <CLI/CLI.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

namespace kontiki::commands {
namespace {

using ::testing::HasSubstr;

class ClientFile : public ::testing::Test {
 protected:
  ~ClientFile() override {
    set_client_config({});
    std::filesystem::remove(path_);
  }
  ClientConfig read(const std::string& text) {
    std::ofstream(path_, std::ios::binary) << text;
    auto config = read_client_config(path_);
    EXPECT_TRUE(config.has_value()) << config.error();
    return config.value_or(ClientConfig{});
  }

  const std::string path_ =
      std::filesystem::temp_directory_path() / ("kontiki-client-" + std::to_string(::getpid()) + ".conf");
};

TEST_F(ClientFile, SaysTheSameFromEveryEditor) {
  const std::string text = "bootstrap.servers=a:1\nsasl.password=change me\n";
  for (const std::string& saved : {text, "\xef\xbb\xbf" + text,
                                   std::string("bootstrap.servers = a:1\r\nsasl.password=change me \r\n")}) {
    const ClientConfig config = read(saved);
    EXPECT_EQ(config.brokers, "a:1");
    EXPECT_EQ(config.login.password, "change me");
    EXPECT_EQ(config.settings.size(), 1u) << "the library gets its brokers from elsewhere";
  }
}

TEST_F(ClientFile, BrokersOfTheCommandWinOverThoseOfTheFile) {
  MockCluster production, test;
  production.create_topic("production", 1, 1);
  test.create_topic("test", 1, 1);
  for (const char* key : {"bootstrap.servers=", "metadata.broker.list="}) {
    set_client_config(read(key + production.brokers() + "\n"));
    CapturedIo named;
    ASSERT_EQ(run_at(test.brokers(), list_topics, named.io), 0) << named.err();
    EXPECT_THAT(named.out(), ::testing::AllOf(HasSubstr("test"), ::testing::Not(HasSubstr("production"))));
    CapturedIo usual;
    ASSERT_EQ(run_at("", list_topics, usual.io), 0) << usual.err();
    EXPECT_THAT(usual.out(), ::testing::AllOf(HasSubstr("production"), ::testing::Not(HasSubstr("test"))));
  }
}

TEST(BrokersOption, ThatIsEmptyIsNotTakenForAnotherCluster) {
  CLI::App app;
  Command selected;
  runs_with_cluster_flags({app, selected}, [](Io&) { return 0; });
  const char* words[] = {"kontiki", "--brokers", ""};
  EXPECT_THROW(app.parse(3, words), CLI::ParseError);
}

}  // namespace
}  // namespace kontiki::commands
