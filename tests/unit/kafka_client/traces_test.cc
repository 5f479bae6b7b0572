// The line of a trace that names its error.
#include "kafka_client/jobs/traces.h"

#include "base/utf8.h"

#include <gtest/gtest.h>

namespace kontiki::kafka_client {
namespace {

TEST(TracesTest, FindsTheErrorOfEachLanguage) {
  const std::string python = "Traceback (most recent call last):\n  File \"a.py\", line 1\n    f()\n";
  for (const auto& [trace, line] : std::initializer_list<std::pair<std::string, std::string>>{
           {python + "KeyError: 1\n\nDuring handling:\n\n" + python + "OSError: no\n(see the manual)\n",
            "OSError: no"},
           {"a.Oops: no\r\n\tat a.b(A.java:1)\r\nCaused by: c\r\n\tat d(D.java:2)\r\n\t... 3 more",
            "a.Oops: no"},
           {"\nError: no\n    at f (a.js:1:1) {\n  code: 1\n}\n\nNode.js v20.1.0", "Error: no"},
           {"a.rb:1:in 'f': no (Oops)\n\tfrom a.rb:2", "a.rb:1:in 'f': no (Oops)"},
           {"panic: no\n\ngoroutine 1 [running]:\nmain.main()\n\t/a.go:4 +0x1\nexit status 2",
            "panic: no"}}) {
    EXPECT_EQ(error_line_of_reason(trace), line);
    EXPECT_EQ(error_line_of_output("started\n" + trace), line);
  }
  EXPECT_EQ(
      error_line_of_output("thread 'main' panicked at a.rs:1:1:\nno\nnote: run with `RUST_BACKTRACE=1`"),
      "no");
  EXPECT_EQ(error_line_of_output("Error: handled\n    at f (a.js:1:1)\ngave up"), "");
  EXPECT_EQ(error_line_of_reason("mine\n" + python + "OSError: no"), "mine");
}

TEST(TracesTest, ALongOneKeepsBothEnds) {
  std::string trace = "first\n";
  while (trace.size() < 400) trace += "🚣";
  for (std::size_t bytes = 100; bytes < 108; ++bytes) {
    const std::string kept = short_trace(trace + "\nlast", bytes);
    EXPECT_TRUE(kept.size() <= bytes && is_utf8(kept) && kept.starts_with("first") && kept.ends_with("last"))
        << kept;
  }
}

}  // namespace
}  // namespace kontiki::kafka_client
