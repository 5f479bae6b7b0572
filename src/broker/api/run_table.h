// RunTable: the requests of one kind that are under way on a shard, by a number that other shards answer to
// (ShardContext::new_run_id). A part of the shard. The budget for requests bounds it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

namespace kontiki::broker {

template <class Run>
class RunTable {
 public:
  // `on_end` is the last thing that a run does. It has left the table by then.
  explicit RunTable(void (Run::*on_end)()) : on_end_(on_end) {}

  Run& add(std::uint64_t id, std::unique_ptr<Run> run, std::size_t weight = 0) {
    weight_ += weight;
    return *runs_.emplace(id, Entry{std::move(run), weight}).first->second.run;
  }
  // Null if it has ended.
  Run* find(std::uint64_t id) const {
    const auto at = runs_.find(id);
    return at == runs_.end() ? nullptr : at->second.run.get();
  }
  void end(std::uint64_t id) {
    auto ended = runs_.extract(id);
    if (ended.empty()) return;
    weight_ -= ended.mapped().weight;
    (*ended.mapped().run.*on_end_)();
  }
  // Drops all runs without an answer.
  void clear() {
    runs_.clear();
    weight_ = 0;
  }

  std::vector<std::uint64_t> ids() const {
    std::vector<std::uint64_t> all;
    for (const auto& [id, entry] : runs_) all.push_back(id);
    return all;
  }
  std::size_t size() const { return runs_.size(); }
  std::size_t weight() const { return weight_; }  // of all runs

 private:
  struct Entry {
    std::unique_ptr<Run> run;
    std::size_t weight;
  };

  void (Run::*on_end_)();
  std::unordered_map<std::uint64_t, Entry> runs_;
  std::size_t weight_ = 0;  // Invariant: the sum of the entries'
};

}  // namespace kontiki::broker
