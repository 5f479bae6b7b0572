// The traces in a queue's notes are bounded, alike on a replica that has read a snapshot.
#include "share/job_notes.h"
#include "share/worker_output.h"

#include <gtest/gtest.h>

namespace kontiki::share {
namespace {

TEST(NotedTracesTest, TheOldestErrorLosesOnlyItsTrace) {
  const std::string trace(kOutputBytesMax, 'x'), text = with_output("no", trace);
  const Offset last(JobNotes::kTraceBytesMax / kOutputBytesMax);
  Groups groups;
  JobNotes notes, restored;
  notes.apply(NoteJobs{.group = "q", .failures = {{Offset(0), last - 1, text}}}, groups);
  ByteWriter out;
  notes.write(out);
  ByteReader in(out.bytes());
  ASSERT_TRUE(restored.read(in));
  for (JobNotes* one : {&notes, &restored}) {
    one->apply(NoteJobs{.group = "q", .failures = {{last, last, text}, {last, last, text}}}, groups);
    EXPECT_EQ(one->error_of(Offset(0)), "no");
    EXPECT_TRUE(one->trace_of(Offset(0)).empty());
    EXPECT_TRUE(one->trace_of(Offset(1)) == trace);
  }
}

}  // namespace
}  // namespace kontiki::share
