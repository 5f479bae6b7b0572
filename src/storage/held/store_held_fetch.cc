// Store: writes the held entries that a follower fetches from its leader. They stand ahead of its own start, and
// count when it installs the snapshot.
#include "storage/codec.h"
#include "storage/store_parts.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::storage {
namespace {

bool fits_behind(const HeldPiece& piece, const SegmentWriter* writer) {
  Index index = piece.after;
  Offset offset = writer == nullptr ? Offset(0) : writer->segment().next_offset;
  for (const Entry& entry : piece.entries) {
    if (entry.header.index <= index || entry.header.base_offset < offset) return false;
    index = entry.header.index;
    offset = entry.header.next_offset();
  }
  return piece.after < piece.reached && index <= piece.reached &&
         (writer == nullptr || !writer->is_syncing());
}

// A leader sends faster than the broker looks at its disk. Two files of the write-ahead log must still fit.
bool has_room_to_fetch(const StoreParts& store, const HeldPiece& piece) {
  std::uint64_t bytes = 2 * store.options.wal_file_bytes;
  for (const Entry& entry : piece.entries) bytes += entry.payload.size();
  const auto space = store.disk.space(store.dir);
  return piece.entries.empty() || !space || space->usable_bytes >= bytes;
}

void abandon_fetching(Held& held) {
  if (const auto writer = std::exchange(held.fetching, nullptr)) writer->abandon();
}

}  // namespace

void StoreParts::drop_fetched(Log& log, Index after) {
  Held* held = log.held.find();
  if (held == nullptr) return;
  if (held->fetching_to > after) abandon_fetching(*held);
  std::vector<Segment> gone = log.take_held([&](const Segment& segment) { return segment.last > after; });
  // A file that goes may begin before `after`.
  held->fetched_to = std::min({held->fetched_to, after, gone.empty() ? after : gone.front().prev.index});
  if (!gone.empty()) held_changed(log, std::move(gone));
}

void Store::begin_fetch(LogId log_id, Index until) {
  Log& log = parts_->find(log_id);
  CHECK(until > log.committed, "only entries that the log lacks are fetched");
  parts_->drop_fetched(log, until);
  if (log.is_fetching() || log.damage || log.cleaning) return;
  parts_->seal_durable(log);
  parts_->hold(log, until);
}

Index Store::fetched_to(LogId log_id) const {
  const Log& log = parts_->find(log_id);
  if (log.held->fetching != nullptr) return log.held->fetching_to;
  return std::max(log.start.index, log.held->fetched_to);
}

bool Store::has_fetched(LogId log_id, Index until) const {
  return parts_->find(log_id).held->fetching == nullptr && fetched_to(log_id) == until;
}

void Store::add_fetched(LogId log_id, const HeldPiece& piece, bool is_last, HeldDone done, bool keeps_start) {
  Log& log = parts_->find(log_id);
  const bool is_busy = log.damage || log.cleaning || !log.folder || parts_->closed;
  if (is_busy || piece.after != fetched_to(log_id) || !fits_behind(piece, log.held->fetching.get())) {
    return done(unexpected(Error{
        ErrorCode::kNotFound,
        fmt::format("log {}: the held entries after {} are out of turn", log_id.value, piece.after.value)}));
  }
  if (!has_room_to_fetch(*parts_, piece))
    return done(unexpected(io_error("write", parts_->segments.folder_of(log_id), env::DiskError::kNoSpace)));
  Held& held = log.held.edit();
  if (held.fetching == nullptr) held.fetching = parts_->new_held_writer(log_id);
  SegmentWriter& writer = *held.fetching;
  held.fetching_to = piece.reached;
  // The leader may keep the shared start with an entry that this log has passed. An empty log gets that entry.
  const bool lacks_first = piece.entries.empty() || piece.entries.front().header.index > piece.after + 1;
  if (keeps_start && lacks_first && piece.after == log.start.index && piece.after > Index(0))
    writer.add(placeholder_behind(log.start).header, {});
  for (const Entry& entry : piece.entries) writer.add(entry.header, entry.payload);
  // An open file is lost with the process, so it is no longer than a segment.
  const bool ends_file = is_last || writer.segment().bytes >= parts_->segment_bytes_of(log);
  // The log owns the writer, and the writer drops this task when it goes.
  HeldDone written = [this, &log, &held, ends_file,
                      done = std::move(done)](Result<void, Error> result) mutable {
    if (!result) {
      abandon_fetching(held);
    } else if (ends_file) {
      const auto finished = std::exchange(held.fetching, nullptr);
      const Segment& made = finished->segment();
      held.fetched_to = held.fetching_to;
      if (!finished->is_empty()) parts_->replace_held(log, made.first(), made.last, &made);
    }
    done(std::move(result));
  };
  if (auto result = writer.write(); !result || writer.is_empty()) return written(std::move(result));
  if (ends_file) return writer.finish(Segment::kDirty, std::move(written));
  if (writer.wants_sync()) return writer.sync(std::move(written));
  written({});
}

}  // namespace kontiki::storage
