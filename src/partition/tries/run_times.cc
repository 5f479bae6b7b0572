#include "partition/tries/run_times.h"

#include "base/check.h"
#include "base/fnv.h"
#include "model/batch_format.h"
#include "share/fields.h"

#include <algorithm>
#include <array>
#include <span>
#include <string_view>
#include <utility>

namespace kontiki::partition {
namespace {

constexpr std::size_t kRunChunkBytes = 7u << 10;
constexpr std::size_t kWorkerPlaces = 128;

struct RunRow {
  std::int64_t first = 0;
  std::int64_t further_jobs = 0;
  std::int64_t started_ms = 0;
  std::int64_t run_ms = 0;
  std::int64_t attempt = 0;
  std::int64_t worker = 0;

  static RunRow next_in(batch_format::RecordReader& in) {
    return {in.varint64(), in.varint64(), in.varint64(), in.varint64(), in.varint64(), in.varint64()};
  }
  void append_to(std::string& rows) const {
    std::array<std::byte, 64> bytes{};
    std::byte* end = bytes.data();
    for (const std::int64_t number : {first, further_jobs, started_ms, run_ms, attempt, worker})
      end = batch_format::put_varint(end, number);
    rows += as_text(Bytes(bytes.data(), end));
  }
};

std::string_view worker_at(std::string_view workers, std::size_t place) {
  return workers.substr(place + 1, static_cast<unsigned char>(workers[place]));
}

}  // namespace

std::size_t RunTimes::Chunk::bytes() const {
  constexpr std::size_t kNodeBytes = 160;
  return kNodeBytes + rows.size() + workers.size();
}

std::size_t RunTimes::place_of_worker(const std::string& worker) {
  CHECK(worker.size() <= UINT8_MAX, "a TryLog cuts the names of workers");
  std::string& workers = chunks_.back().workers;
  worker_places_.resize(kWorkerPlaces);
  std::uint16_t& place = worker_places_[fnv1a(std::as_bytes(std::span(worker))) % kWorkerPlaces];
  if (place < workers.size() && static_cast<unsigned char>(workers[place]) == worker.size() &&
      worker_at(workers, place) == worker)
    return place;
  place = static_cast<std::uint16_t>(workers.size());
  workers += static_cast<char>(worker.size());
  workers += worker;
  return place;
}

void RunTimes::add(Offset first, Offset last, const JobTry& accepted, std::int64_t at_ms) {
  if (chunks_.empty() || chunks_.back().bytes() >= kRunChunkBytes)
    chunks_.push_back({first, accepted.started_ms, first, last});
  else
    bytes_ -= chunks_.back().bytes();
  Chunk& chunk = chunks_.back();
  chunk.lowest = std::min(chunk.lowest, first);
  chunk.highest = std::max(chunk.highest, last);
  chunk.newest_ms = std::max(chunk.newest_ms, at_ms);
  const RunRow row{.first = first - chunk.base,
                   .further_jobs = last - first,
                   .started_ms = accepted.started_ms - chunk.base_ms,
                   .run_ms = accepted.run_ms(),
                   .attempt = accepted.attempt,
                   .worker = static_cast<std::int64_t>(place_of_worker(accepted.worker))};
  row.append_to(chunk.rows);
  bytes_ += chunk.bytes();
  if (chunk.bytes() < kRunChunkBytes) return;
  chunk.rows.shrink_to_fit();
  chunk.workers.shrink_to_fit();
  shrink_to(kBytesMax);
}

std::map<Offset, JobTry> RunTimes::find(std::set<Offset> jobs) const {
  std::map<Offset, JobTry> found;
  for (auto chunk = chunks_.rbegin(); chunk != chunks_.rend() && !jobs.empty(); ++chunk) {
    if (jobs.lower_bound(chunk->lowest) == jobs.upper_bound(chunk->highest)) continue;
    for (batch_format::RecordReader in(as_bytes(chunk->rows)); !in.rest().empty();) {
      const RunRow row = RunRow::next_in(in);
      const Offset first = chunk->base + row.first;
      const std::int64_t started_ms = chunk->base_ms + row.started_ms;
      for (auto job = jobs.lower_bound(first); job != jobs.end() && *job <= first + row.further_jobs;
           job = jobs.erase(job))
        found[*job] = {static_cast<std::int16_t>(row.attempt), TryOutcome::kAccepted, started_ms,
                       row.run_ms < 0 ? -1 : started_ms + row.run_ms,
                       std::string(worker_at(chunk->workers, static_cast<std::size_t>(row.worker)))};
    }
  }
  return found;
}

void RunTimes::shrink_to(std::size_t bytes) {
  for (; bytes_ > bytes; chunks_.pop_front()) bytes_ -= chunks_.front().bytes();
  CHECK(chunks_.empty() == (bytes_ == 0), "each chunk is counted once");
}

void RunTimes::expire(Offset start, std::int64_t ms) {
  chunks_.remove_if([&](const Chunk& chunk) { return chunk.highest < start || chunk.newest_ms < ms; });
  bytes_ = 0;
  for (const Chunk& chunk : chunks_) bytes_ += chunk.bytes();
}

struct RunTimes::Fields {
  void fields(auto& io, Is<Chunk> auto& self) const {
    io(self.base, self.base_ms, self.lowest, self.highest, self.newest_ms, self.rows, self.workers);
  }

  static bool is_sound(const Chunk& chunk) {
    const auto is_time = [](std::int64_t ms, std::int64_t base_ms) {
      return ms >= -1 - base_ms && ms <= share::kTimeMaxMs - base_ms;
    };
    if (!share::is_stored_range(chunk.lowest, chunk.base) ||
        !share::is_stored_range(chunk.base, chunk.highest) || !is_time(chunk.base_ms, 0))
      return false;
    for (batch_format::RecordReader in(as_bytes(chunk.rows)); !in.at_end();) {
      const RunRow row = RunRow::next_in(in);
      const std::int64_t room = chunk.highest - chunk.base;
      const bool has_jobs = row.first >= chunk.lowest - chunk.base && row.first <= room &&
                            row.further_jobs >= 0 && row.further_jobs <= room - row.first;
      if (!in.ok() || !has_jobs || !is_time(row.started_ms, chunk.base_ms) || !is_time(row.run_ms, 0) ||
          row.worker < 0 || row.worker >= std::ssize(chunk.workers))
        return false;
    }
    return true;
  }
};

void RunTimes::write(ByteWriter& out) const {
  out.fixed(static_cast<std::uint32_t>(chunks_.size()));
  for (const Chunk& chunk : chunks_) write_fields(out, Fields{}, chunk);
}

bool RunTimes::read(ByteReader& in) {
  *this = RunTimes();
  for (std::size_t left = in.count(1); left > 0; --left) {
    Chunk chunk;
    if (!read_fields(in, Fields{}, chunk) || !Fields::is_sound(chunk)) return false;
    bytes_ += chunk.bytes();
    chunks_.push_back(std::move(chunk));
  }
  return in.ok();
}

}  // namespace kontiki::partition
