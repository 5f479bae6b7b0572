// The stored forms of UniqueJobs and UniqueIds.
#include "partition/id_fields.h"

namespace kontiki::partition {

struct UniqueIds::Fields {
  static void fields(auto& io, Is<Job> auto& self) {
    IdFields::fields(io, self.id);
    io(self.offset, self.at_ms);
    io.require(self.offset >= Offset(0));
  }
};

void write(ByteWriter& out, const UniqueJobs& jobs) {
  write_fields(out, IdFields{}, jobs);
  if (jobs.has_more()) write_fields(out, IdFields{}, jobs.more);
}

bool read(ByteReader& in, UniqueJobs& jobs, bool has_more) {
  if (!read_fields(in, IdFields{}, jobs) || (has_more && !read_fields(in, IdFields{}, jobs.more)))
    return false;
  return jobs.has_more() == has_more && (jobs.has_batch || jobs.more.tokens.empty());
}

void UniqueIds::write(ByteWriter& out) const {
  write_fields(out, Fields{}, jobs_, undecided_);
}

bool UniqueIds::read(ByteReader& in) {
  *this = UniqueIds();
  if (!read_fields(in, Fields{}, jobs_, undecided_)) return false;
  if (std::ranges::adjacent_find(jobs_, std::greater_equal(), &Job::offset) != jobs_.end()) return false;
  for (const Job& job : jobs_) newest_[job.id] = job.offset;
  return std::ranges::all_of(undecided_, [this](const auto& open) {
    return std::ranges::binary_search(jobs_, open.first, {}, &Job::offset);
  });
}

}  // namespace kontiki::partition
