// Each stored member of a queue has a row that says how backups and mirrors carry it.
#include "kafka_client/mirrors/queue_state.h"

#include "support/source_dir.h"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

namespace kontiki::kafka_client {
namespace {

// Comments mark the members that no snapshot has: one in the same line, or one above a whole paragraph.
bool marks_unstored(const std::string& line) {
  return line.contains("Derived") || line.contains("'s own.") || line.contains("leader's own:") ||
         line.contains("Not part of the state") || line.contains("members are derived");
}

void add_stored_members(const std::string& header, const std::string& type,
                        std::multiset<std::string>& into) {
  std::ifstream in(std::filesystem::path(support::source_dir()) / "src" / header);
  std::string line, code;
  while (std::getline(in, line) && !line.ends_with("class " + type + " {") &&
         !line.ends_with("struct " + type + " {")) {
  }
  bool is_stored = true;
  for (int depth = 1; depth > 0 && std::getline(in, line);) {
    const std::string part = line.substr(0, line.find("//"));
    if (part.find_first_not_of(' ') == std::string::npos)
      is_stored = line.empty() || (is_stored && !marks_unstored(line));
    for (const char c : part) {
      depth += int{c == '{'} - int{c == '}'};
      if (depth != 1) continue;
      if (c != ';' && c != '}') {
        code += c;
        continue;
      }
      std::string name = code.substr(0, code.find(" = "));
      const bool is_member = !name.empty() && !name.contains('(') && !name.ends_with(' ') &&
                             !name.contains("static ") && !name.contains("using ") &&
                             !name.contains("struct ");
      name.erase(0, name.rfind(' ') + 1);
      if (name.ends_with('_')) name.pop_back();
      if (is_member && is_stored && !marks_unstored(line)) into.insert(type + "." + name);
      code.clear();
    }
  }
}

TEST(QueueState, EachStoredMemberHasOneRow) {
  std::multiset<std::string> stored, listed{"Partition.config"};
  add_stored_members("partition/partition.h", "Partition", stored);
  add_stored_members("partition/partition.h", "Rare", stored);
  add_stored_members("partition/moves.h", "Moves", stored);
  add_stored_members("partition/uniqueness.h", "Uniqueness", stored);
  add_stored_members("partition/job_batches/job_batches.h", "JobBatches", stored);
  add_stored_members("share/groups.h", "Groups", stored);
  add_stored_members("share/window.h", "Window", stored);
  add_stored_members("share/job_notes.h", "JobNotes", stored);
  add_stored_members("metadata/types.h", "Topic", stored);
  add_stored_members("metadata/schedules.h", "Schedule", stored);
  for (const QueueState& state : queue_states()) {
    std::istringstream members{std::string(state.members)};
    for (std::string member; members >> member;) listed.insert(member);
  }
  EXPECT_THAT(stored, testing::ContainerEq(listed))
      << "Carry the new state, and name it in src/kafka_client/mirrors/queue_state.cc. See docs/design/backup.md.";
}

}  // namespace
}  // namespace kontiki::kafka_client
