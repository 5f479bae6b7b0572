#include "partition/job_batches/forgotten_job_batches.h"

#include "base/fields.h"
#include "base/fnv.h"

namespace kontiki::partition {

bool ForgottenJobBatches::contains(std::string_view name) const {
  return ends_.contains(fnv1a(as_bytes(name)));
}

void ForgottenJobBatches::add(std::string_view name, std::int64_t ended_ms) {
  erase(name);
  if (size() == kNamesMax) erase_oldest();
  const std::uint64_t hash = fnv1a(as_bytes(name));
  ends_.emplace(hash, ended_ms);
  by_end_.emplace(ended_ms, hash);
}

void ForgottenJobBatches::erase(std::string_view name) {
  if (const auto node = ends_.extract(fnv1a(as_bytes(name)))) by_end_.erase({node.mapped(), node.key()});
}

void ForgottenJobBatches::erase_until(std::int64_t ms) {
  while (has_end_until(ms)) erase_oldest();
}

void ForgottenJobBatches::erase_oldest() {
  ends_.erase(by_end_.begin()->second);
  by_end_.erase(by_end_.begin());
}

void ForgottenJobBatches::write(ByteWriter& out) const {
  write_fields(out, PlainFields{}, ends_);
}

bool ForgottenJobBatches::read(ByteReader& in) {
  *this = ForgottenJobBatches();
  if (!read_fields(in, PlainFields{}, ends_)) return false;
  for (const auto& [hash, ended_ms] : ends_) by_end_.emplace(ended_ms, hash);
  return size() <= kNamesMax;
}

}  // namespace kontiki::partition
