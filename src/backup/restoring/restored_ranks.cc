#include "backup/restoring/restored_ranks.h"

#include <algorithm>

namespace kontiki::backup {

void RestoredRanks::add(const kafka::SetUnfinishedRequest& page) {
  for (const kafka::UnfinishedRun& run : page.runs) {
    if (run.rank_offset < 0) continue;
    Place& place = places_[{page.topic, page.partition}][run.rank_offset];
    if (run.rank_turn != kafka::UnfinishedRun::kLastTurn)
      place.turns = std::max(place.turns, run.rank_turn + 1);
  }
}

void RestoredRanks::settle(const RestoredOffsets& offsets) {
  for (auto& [partition, places] : places_) {
    Place before;
    for (auto& [saved, place] : places) {
      place.restored = offsets.translate(partition, saved);
      if (place.restored == before.restored) place.first_turn = before.first_turn + before.turns;
      before = place;
    }
  }
}

void RestoredRanks::translate(kafka::SetUnfinishedRequest& page) const {
  const auto places = places_.find({page.topic, page.partition});
  if (places == places_.end()) return;
  for (kafka::UnfinishedRun& run : page.runs) {
    const auto place = places->second.find(run.rank_offset);
    if (place == places->second.end()) continue;
    run.rank_offset = place->second.restored;
    run.rank_turn = std::min(place->second.first_turn + run.rank_turn, kafka::UnfinishedRun::kLastTurn);
  }
}

}  // namespace kontiki::backup
