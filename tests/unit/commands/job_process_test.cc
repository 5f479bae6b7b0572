// A job's command tells its exit code and its last words, and ends with all its children.
#include "commands/terminal/job_process.h"

#include "commands/terminal/shared.h"

#include <gtest/gtest.h>

#include <array>
#include <future>
#include <memory>
#include <string>
#include <unistd.h>

namespace kontiki::commands {
namespace {

class JobProcessTest : public ::testing::Test {
 protected:
  void start(const std::string& command, int error_output) {
    auto started = JobProcess::start({command, "the input\n", {"NAME=a value"}, error_output},
                                     [this](JobProcess::End end) { ended_.set_value(std::move(end)); });
    ASSERT_TRUE(started) << started.error().message;
    process_ = std::move(*started);
  }
  JobProcess::End run(const std::string& command) {
    ended_ = {};
    start(command, fileno(errors_.get()));
    return ended_.get_future().get();
  }
  // Returns once the command has written to its standard error.
  void start_until_it_speaks(const std::string& command) {
    std::array<int, 2> ends{};
    ASSERT_EQ(::pipe(ends.data()), 0);
    spoken_.reset(::fdopen(ends[0], "r"));
    errors_.reset(::fdopen(ends[1], "w"));
    start(command, ends[1]);
    ASSERT_NE(std::fgetc(spoken_.get()), EOF);
  }

  OpenFile spoken_;
  OpenFile errors_{std::tmpfile()};
  std::promise<JobProcess::End> ended_;
  std::unique_ptr<JobProcess> process_;
};

TEST_F(JobProcessTest, TheLastLineThatIsNotBlankIsKept) {
  const JobProcess::End end =
      run("echo first >&2; echo \"$(cat) and $NAME\" >&2; printf ' \\r\\n\\n' >&2; exit 3");
  EXPECT_EQ(end.code, 3);
  EXPECT_EQ(end.last_line, "the input and a value");
  EXPECT_EQ(::lseek(fileno(errors_.get()), 0, SEEK_CUR), 32) << "all of it is passed on";
  EXPECT_EQ(run("printf 'no line feed' >&2").last_line, "no line feed");
}

TEST_F(JobProcessTest, ALongLineIsCut) {
  EXPECT_EQ(run("head -c 300000 /dev/zero | tr '\\0' x >&2").last_line,
            std::string(JobProcess::kLineBytesMax, 'x'));
}

TEST_F(JobProcessTest, ASignalCountsFrom128) {
  EXPECT_EQ(run("kill -9 $$").code, 137);
}

TEST_F(JobProcessTest, TerminationWaitsForChildrenThatCleanUp) {
  start_until_it_speaks(
      "(trap 'sleep 0.2; echo cleaned >&2; exit' TERM; echo >&2; while :; do sleep 0.05; done); exit 0");
  process_->terminate();
  const JobProcess::End end = ended_.get_future().get();
  EXPECT_EQ(end.code, 143);
  EXPECT_EQ(end.last_line, "cleaned");
}

TEST_F(JobProcessTest, AKillEndsACommandThatIgnoresTermination) {
  start_until_it_speaks("trap '' TERM; echo >&2; sleep 1000; exit 0");
  process_->terminate();
  process_->kill();
  EXPECT_EQ(ended_.get_future().get().code, 137);
}

}  // namespace
}  // namespace kontiki::commands
