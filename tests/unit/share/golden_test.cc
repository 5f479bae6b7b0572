// Runs tests/golden/share/*.txt. There is one group, g, in a log whose batches have ten records. Commands:
//   begin OFFSET                      the group begins there
//   write OFFSET                      the log ends there now
//   empty NUMBER                      the batch of that number has lost its records
//   cut OFFSET                        the log begins there now
//   limit N | locks N                 share.delivery.count.limit, share.partition.max.record.locks
//   acquire MEMBER N                  at most N records
//   accept | release | reject | renew MEMBER FIRST LAST
//   types MEMBER FIRST TYPE...        one type for each offset
//   leave MEMBER                      all that it holds is given up
//   wait MS                           time goes by
//   commit [N]                        applies the next N changes, or all
//   elect                             another leader; what was not committed is lost
//   restart                           the state is saved and restored, then another leader
// After each command stands the state on which the leader decides; "changes" counts those not committed yet.
#include "support/golden.h"

#include "unit/share/world.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <map>
#include <sstream>

namespace kontiki::share {
namespace {

std::string show(const Part& part) {
  return part.first == part.last ? fmt::format("{}", part.first.value)
                                 : fmt::format("{}-{}", part.first.value, part.last.value);
}

class Script {
 public:
  std::string run(const std::string& line) {
    std::istringstream in(line);
    std::string command;
    in >> command;
    const std::string out = run(command, in);
    return out + (out.empty() ? "" : "\n") + state();
  }

 private:
  static std::int64_t number(std::istringstream& in, std::int64_t otherwise = 0) {
    std::int64_t n = 0;
    return in >> n ? n : otherwise;
  }

  std::string run(const std::string& command, std::istringstream& in) {
    static const std::map<std::string, std::int8_t> kTypes = {
        {"accept", 1}, {"release", 2}, {"reject", 3}, {"renew", 4}};
    if (command == "begin") {
      world_.begin("g", Offset(number(in)));
    } else if (command == "write") {
      world_.end = Offset(number(in));
    } else if (command == "empty") {
      world_.emptied.insert(number(in));
    } else if (command == "cut") {
      world_.log_start = Offset(number(in));
    } else if (command == "limit") {
      world_.settings.delivery_count_limit = static_cast<std::int32_t>(number(in));
    } else if (command == "locks") {
      world_.settings.partition_max_record_locks = static_cast<std::int32_t>(number(in));
    } else if (command == "wait") {
      world_.wait(number(in));
    } else if (command == "commit") {
      world_.commit(static_cast<std::size_t>(number(in, 1'000'000)));
    } else if (command == "elect") {
      world_.elect();
    } else if (command == "restart") {
      const Slice saved = state_of(world_.replicated);
      ByteReader reader(saved.bytes());
      EXPECT_TRUE(world_.replicated.read(reader) && reader.at_end());
      world_.elect();
    } else {
      return of_member(command, kTypes.contains(command) ? kTypes.at(command) : std::int8_t{0}, in);
    }
    return "";
  }

  std::string of_member(const std::string& command, std::int8_t type, std::istringstream& in) {
    std::string member;
    in >> member;
    if (command == "leave") {
      world_.give_up("g", member);
      return "";
    }
    if (command == "acquire") {
      std::string got = "gets";
      for (const Part& part : world_.acquire("g", member, number(in)))
        got += fmt::format(" {}({})", show(part), part.deliveries);
      return got;
    }
    Acknowledgement one{Offset(number(in)), {}, {type}};
    if (command == "types") {
      one.types.clear();
      for (int next = 0; in >> next;) one.types.push_back(static_cast<std::int8_t>(next));
      one.last = one.first + static_cast<std::int64_t>(one.types.size()) - 1;
    } else {
      one.last = Offset(number(in, one.first.value));
    }
    const auto refused = world_.acknowledge("g", member, {one});
    if (!refused) return "";
    const bool is_state = refused->error == AcknowledgeError::kInvalidRecordState;
    return fmt::format("{}: {}", is_state ? "INVALID_RECORD_STATE" : "INVALID_REQUEST", refused->message);
  }

  std::string state() const {
    const Window* window = world_.leader.live().find("g");
    if (window == nullptr) return "not begun";
    std::string out = fmt::format("{} to {}:", window->start().value, window->end().value);
    for (const auto& [first, range] : window->ranges()) {
      out += " " + show({.first = first, .last = range.last});
      if (range.state == State::kAvailable) out += fmt::format("({})", range.deliveries);
      if (range.state == State::kFinished) out += " finished";
      if (range.state != State::kAcquired) continue;
      out += fmt::format("({}) {}", range.deliveries, range.holder->member);
      if (range.until_ms != kNoDeadline) out += fmt::format(" until {}", range.until_ms);
    }
    const std::size_t changes = world_.log.size() - world_.applied;
    return changes == 0 ? out : out + fmt::format("; changes {}", changes);
  }

  World world_;
};

TEST(ShareGoldenTest, Scripts) {
  const auto scripts = support::golden_scripts("share");
  EXPECT_GE(scripts.size(), 9u);
  for (const auto& path : scripts) {
    Script script;
    support::check_golden(path, [&](const std::string& line) { return script.run(line); });
  }
}

}  // namespace
}  // namespace kontiki::share
