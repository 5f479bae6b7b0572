#include "storage/file_window.h"

#include "storage/codec.h"

#include <algorithm>
#include <utility>

namespace kontiki::storage {
namespace {

constexpr std::size_t kWindowPartsKept = 6;

}  // namespace

Result<Slice, Error> FileWindow::read(const std::string& path, std::uint64_t at, std::size_t bytes,
                                      std::size_t bytes_min) {
  if (bytes == 0) return Slice();
  std::uint64_t wanted = bytes;
  for (auto it = parts_.begin(); it != parts_.end(); ++it) {
    const Part& part = **it;
    if (!part.is_loaded || part.path != path) continue;
    if (part.bytes) {
      if (at < part.asked.at || at + bytes_min > part.end()) continue;
      parts_.splice(parts_.begin(), parts_, it);
      const auto skipped = static_cast<std::size_t>(at - part.asked.at);
      if (part.bytes->size() < skipped + bytes_min)
        return unexpected(damaged(path, at, "the file ends too early"));
      return part.bytes->sub(skipped, std::min(bytes, part.bytes->size() - skipped));
    }
    const env::DiskError error = part.bytes.error();
    if (error == env::DiskError::kNotFound) return unexpected(damaged(path, 0, "the file is missing"));
    if (error != env::DiskError::kUnreadable || (at <= part.asked.at && part.end() <= at + bytes_min))
      return unexpected(read_error({path, at, bytes_min}, error));
    // The lost sector is somewhere in that part. Halving finds the sound bytes before it in a few reads.
    if (part.end() > at && part.asked.at < at + wanted)
      wanted = std::max<std::uint64_t>(bytes_min, std::min(wanted, (part.end() - at) / 2));
  }
  return unexpected(
      Error{ErrorCode::kNotCached, "only the device has it",
            Piece{.path = path, .at = at, .bytes = static_cast<std::size_t>(wanted), .asked = {at, wanted}}});
}

// The file is opened anew, because a descriptor that is open would hide that the file is gone.
void FileWindow::load(const Piece& piece, env::Task done) {
  const auto part = std::make_shared<Part>(Part{.path = piece.path, .asked = piece.asked});
  parts_.push_front(part);
  auto finish = [part, done = std::move(done)](env::DiskResult<Slice> bytes) mutable {
    part->bytes = std::move(bytes);
    part->is_loaded = true;
    done();
  };
  auto opened = disk_.open(piece.path, env::OpenMode::kRead);
  const auto size = opened ? (*opened)->size() : unexpected(opened.error());
  if (!size || *size <= piece.asked.at) {
    return executor_.post([finish = std::move(finish), size]() mutable {
      finish(size ? env::DiskResult<Slice>(Slice()) : unexpected(size.error()));
    });
  }
  const env::ByteRange range{piece.asked.at, std::min(piece.asked.bytes, *size - piece.asked.at)};
  const std::shared_ptr<env::File> file = std::move(*opened);
  if (source_ == Source::kPageCache) return file->read_async(range, executor_, std::move(finish));
  // A direct read does not say why it has failed. The other kind does.
  file->read_direct_async(
      range.at, static_cast<std::size_t>(range.bytes), executor_,
      [file, range, &executor = executor_, finish = std::move(finish)](Slice bytes) mutable {
        if (bytes.size() == range.bytes) return finish(std::move(bytes));
        file->read_async(range, executor, std::move(finish));
      });
}

bool FileWindow::was_refused(const std::string& path) const {
  return std::ranges::any_of(parts_, [&](const auto& part) {
    return part->path == path && !part->bytes && part->bytes.error() == env::DiskError::kUnreadable;
  });
}

void FileWindow::trim() {
  if (parts_.size() > kWindowPartsKept) parts_.resize(kWindowPartsKept);
}

}  // namespace kontiki::storage
