#include "broker/cluster/health/group_lags.h"

#include "broker/cluster/health/backlog.h"
#include "broker/shard/shard_context.h"

#include <memory>
#include <utility>

namespace kontiki::broker {
namespace {

struct LagSearch {
  struct Place {
    Reading* reading;
    std::int32_t partition;
    std::int64_t unfinished;
  };
  std::vector<Readings> groups;
  std::vector<Place> places = {};  // by the tag of a Backlog; they point into `groups`

  void ask_for(const metadata::Topic& topic, Reading& reading, std::vector<Backlog>& questions) {
    reading.messages.assign(topic.partitions.size(), -1);
    for (std::int32_t number = 0; const metadata::PartitionInfo& info : topic.partitions) {
      const auto found = reading.positions.find(number);
      const auto position = found == reading.positions.end() ? Reading::Position{.offset = 0} : found->second;
      if (position.offset < 0) {
        give_up(reading, 1);
      } else {
        questions.push_back({.tag = static_cast<std::uint32_t>(places.size()),
                             .partition = info.log_id,
                             .offset = Offset(position.offset)});
        places.push_back({&reading, number, position.unfinished});
      }
      ++number;
    }
  }

  static void give_up(Reading& reading, std::size_t partitions) {
    reading.lag.add(-1, -1);
    reading.unknown += partitions;
  }

  void take(const Backlog& backlog) {
    if (backlog.tag >= places.size()) return;
    const Place& place = places[backlog.tag];
    const std::int64_t messages =
        lag_of({.first = backlog.offset.value,
                .end = backlog.messages < 0 ? -1 : backlog.offset.value + backlog.messages,
                .unfinished = place.unfinished});
    const std::int64_t age_ms = messages == 0 ? 0 : backlog.age_ms;
    place.reading->messages[static_cast<std::size_t>(place.partition)] = messages;
    place.reading->lag.add(messages, age_ms);
    if (age_ms < 0) ++place.reading->unknown;
  }
};

}  // namespace

void find_lags(ShardContext& home, std::vector<Readings> groups, std::size_t partitions_max,
               std::move_only_function<void(std::vector<Readings>)> done) {
  auto search = std::make_unique<LagSearch>(LagSearch{.groups = std::move(groups)});
  std::vector<Backlog> questions;
  for (Readings& readings : search->groups)
    for (auto& [name, reading] : readings) {
      const metadata::Topic* topic = home.cluster().topic(name);
      if (topic == nullptr) continue;
      if (questions.size() + topic->partitions.size() > partitions_max)
        LagSearch::give_up(reading, topic->partitions.size());
      else
        search->ask_for(*topic, reading, questions);
    }
  find_backlogs(
      home, questions,
      [search = std::move(search), done = std::move(done)](const std::vector<Backlog>& found) mutable {
        for (const Backlog& backlog : found) search->take(backlog);
        done(std::move(search->groups));
      });
}

}  // namespace kontiki::broker
