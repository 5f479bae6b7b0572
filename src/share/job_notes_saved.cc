// JobNotes and its command as bytes. Format: docs/format/partition-snapshot.md.

#include "share/fields.h"
#include "share/job_notes.h"
#include "share/worker_output.h"

#include <algorithm>

namespace kontiki::share {
namespace {

bool is_error_text(const std::string& text) {
  const auto [reason, trace] = split_reason(text);
  return !reason.empty() && reason.size() <= kReasonBytesMax && trace.size() <= kOutputBytesMax;
}

struct NoteFields : ShareFields {
  using ShareFields::fields;
  void fields(auto& io, Is<AdoptNotes> auto& self) const {
    io(self.group, self.changes, self.known_from, self.lowers_known_from, self.gone_endings, self.endings,
       self.gone_errors, self.errors);
    io.require(!self.group.empty() && is_stored_offset(self.known_from));
    for (const auto& [job, text] : self.errors) io.require(is_stored_offset(job) && is_error_text(text));
  }
  void fields(auto& io, Is<JobNotes::Ending> auto& self) const {
    io(self.first, self.last, self.end, self.deliveries);
    io.require(is_stored_range(self.first, self.last) && self.end <= JobNotes::End::kResultDropped);
  }
  void fields(auto& io, Is<NoteJobs> auto& self) const {
    io(self.group, self.forget_below, self.failures, self.dropped, self.token, self.count, self.cancelled,
       self.changes);
    io.require(!self.group.empty() && is_stored_offset(self.forget_below));
    io.require(std::ranges::all_of(self.cancelled, is_stored_offset));
  }
  void fields(auto& io, Is<NoteJobs::Failure> auto& self) const {
    io(self.first, self.last, self.text);
    io.require(is_stored_range(self.first, self.last) && is_error_text(self.text));
  }
};

}  // namespace

struct JobNotes::Fields {
  void fields(auto& io, Is<Ending> auto& self) const { NoteFields{}.fields(io, self); }
  void fields(auto& io, Is<JobNotes> auto& self) const {
    io(self.group_, self.known_from_, self.errors_);
    io.keyed(self.endings_, &Ending::first);
    io(self.revoked_, self.tokens_);
  }
  void fields(auto& io, Is<Error> auto& self) const {
    io(self.number, self.text);
    io.require(is_error_text(self.text));
  }
};

void write(ByteWriter& out, const NoteJobs& note) {
  write_fields(out, NoteFields{}, note);
}

bool read(ByteReader& in, NoteJobs& note) {
  note = {};
  return read_fields(in, NoteFields{}, note);
}

void write(ByteWriter& out, const AdoptNotes& adopted) {
  write_fields(out, NoteFields{}, adopted);
}

bool read(ByteReader& in, AdoptNotes& adopted) {
  adopted = {};
  return read_fields(in, NoteFields{}, adopted);
}

void JobNotes::write(ByteWriter& out) const {
  write_fields(out, Fields{}, *this);
}

bool JobNotes::read(ByteReader& in) {
  *this = JobNotes();
  if (!read_fields(in, Fields{}, *this)) return false;
  for (const auto& [job, error] : errors_)
    if (!is_stored_offset(job) || !errors_by_age_.emplace(error.number, job).second) return false;
  for (const auto& [job, error] : errors_) count_trace(error);
  const auto overlap = [](const auto& one, const auto& next) { return next.first <= one.second.last; };
  if (std::ranges::adjacent_find(endings_, overlap) != endings_.end()) return false;
  return std::ranges::all_of(revoked_, is_stored_offset) && known_from_ >= Offset(0) &&
         errors_.size() <= kErrorsMax && endings_.size() <= kEndingsMax && tokens_.size() <= kTokensMax &&
         (!is_empty() || *this == JobNotes());
}

}  // namespace kontiki::share
