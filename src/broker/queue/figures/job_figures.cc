#include "broker/queue/figures/job_figures.h"

#include <algorithm>
#include <functional>
#include <span>
#include <vector>

namespace kontiki::broker {

void TryFigures::add(const TryFigures& other) {
  succeeded += other.succeeded;
  failed += other.failed;
  runs.add(other.runs);
}

void JobFigures::add(const JobFigures& other) {
  all.add(other.all);
  waits.add(other.waits);
  for (const auto& [name, tries] : other.names) names[name].add(tries);
}

void JobFigures::keep_busiest_names(std::size_t count) {
  if (names.size() <= count) return;
  std::vector<decltype(names)::iterator> ranked;
  for (auto at = names.begin(); at != names.end(); ++at) ranked.push_back(at);
  std::ranges::sort(ranked, std::greater(), [](auto at) { return at->second.tries(); });
  for (const auto& at : std::span(ranked).subspan(count)) names.erase(at);
}

}  // namespace kontiki::broker
