// UntilIds: the ids that stay taken until their jobs finish or start in the queue's own group. A plain value, a function
// of the log; part of Uniqueness. Design: docs/design/jobs.md.
#pragma once

#include "partition/unique_ids.h"
#include "share/change.h"
#include "share/window.h"

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::partition {

class UntilIds {
 public:
  std::optional<UniqueIds::Known> find(const IdHash& id) const;  // its newest job
  std::size_t size() const { return jobs_.size(); }
  bool has_job_below(Offset offset) const { return !jobs_.empty() && jobs_.begin()->first < offset; }
  const std::string& group() const { return group_; }
  // As UniqueIds::list().
  Offset list(Offset from, Offset to, std::size_t count_max, std::vector<KeptId>& out) const;

  // `window` is that of `group`, or null. A job that has finished or started there already keeps no id.
  void add(const KeptId& id, const std::string& group, const share::Window* window);
  // `window` is that of group(), and has the change already.
  void follow(const share::Change& change, const share::Window& window);
  void end_transaction(ProducerId producer, Offset first_offset, bool aborts);
  void forget_in(Offset from, Offset to);  // of the offsets [from, to)

  void write(ByteWriter& out) const;
  bool read(ByteReader& in);  // false, and an unspecified value, on bytes that write() does not make
  friend bool operator==(const UntilIds& a, const UntilIds& b) {
    return a.jobs_ == b.jobs_ && a.group_ == b.group_;
  }

 private:
  struct Fields;
  struct Job {
    IdHash id = {};
    IdRule rule = IdRule::kUntilFinished;
    ProducerId transaction = kNoProducer;
    friend bool operator==(const Job&, const Job&) = default;
  };
  using Jobs = std::map<Offset, Job>;
  Jobs::iterator erase(Jobs::iterator job);

  std::string group_;  // Invariant: empty exactly if jobs_ is.
  Jobs jobs_;          // At most kUniqueIdsMax. Invariant: no two have the same id.
  IdOffsets offsets_;  // Derived.
};

}  // namespace kontiki::partition
