#include "kafka/compression.h"

#include "kafka/compression_level.h"

#include <isa-l/igzip_lib.h>
#include <snappy.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <cstring>
#include <limits>
#include <lz4frame.h>
#include <memory>
#include <string_view>
#include <vector>

namespace kontiki::kafka {
namespace {

using Unpacked = Result<Slice, UnpackError>;

// Bytes that grow chunk by chunk, so a small input does not allocate the whole bound.
class Output {
 public:
  explicit Output(std::size_t bytes_max) : bytes_max_(bytes_max) {}
  // Room for more; empty when the bound is reached.
  std::span<std::byte> room() {
    if (used_ == bytes_.size()) bytes_.resize(std::min(bytes_max_, std::max(kFirst, bytes_.size() * 2)));
    return std::span(bytes_).subspan(used_);
  }
  void took(std::size_t bytes) { used_ += bytes; }
  Result<void, UnpackError> append(std::size_t bytes, auto&& write) {
    if (bytes > bytes_max_ - used_) return unexpected(UnpackError::kTooLarge);
    if (bytes_.size() < used_ + bytes) bytes_.resize(used_ + bytes);
    if (!write(reinterpret_cast<char*>(bytes_.data() + used_))) return unexpected(UnpackError::kDamaged);
    used_ += bytes;
    return {};
  }
  Slice take() { return Slice::copy_of(Bytes(bytes_).first(used_)); }

 private:
  static constexpr std::size_t kFirst = 64u << 10;
  const std::size_t bytes_max_;
  std::vector<std::byte> bytes_;
  std::size_t used_ = 0;
};

// By ISA-L, like gzip() below. There may be several members, one behind the other.
Unpacked gunzip(Bytes bytes, Output output) {
  if (bytes.size() > std::numeric_limits<std::uint32_t>::max()) return unexpected(UnpackError::kTooLarge);
  const auto state = std::make_unique<inflate_state>();
  isal_inflate_init(state.get());
  state->crc_flag = ISAL_GZIP;
  state->next_in = reinterpret_cast<std::uint8_t*>(const_cast<std::byte*>(bytes.data()));
  state->avail_in = static_cast<std::uint32_t>(bytes.size());
  for (;;) {
    const auto room = output.room();
    if (room.empty()) return unexpected(UnpackError::kTooLarge);
    const auto size = static_cast<std::uint32_t>(std::min<std::size_t>(room.size(), 1u << 30));
    state->next_out = reinterpret_cast<std::uint8_t*>(room.data());
    state->avail_out = size;
    if (isal_inflate(state.get()) != ISAL_DECOMP_OK) return unexpected(UnpackError::kDamaged);
    output.took(size - state->avail_out);
    if (state->block_state == ISAL_BLOCK_FINISH) {
      if (state->avail_in == 0) return output.take();
      isal_inflate_reset(state.get());
      state->crc_flag = ISAL_GZIP;
    } else if (state->avail_in == 0 && state->avail_out != 0) {
      return unexpected(UnpackError::kDamaged);
    }
  }
}

Unpacked unzstd(Bytes bytes, Output output) {
  const std::unique_ptr<ZSTD_DStream, std::size_t (*)(ZSTD_DStream*)> stream(ZSTD_createDStream(),
                                                                             &ZSTD_freeDStream);
  ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
  for (;;) {
    const auto room = output.room();
    if (room.empty()) return unexpected(UnpackError::kTooLarge);
    ZSTD_outBuffer out{room.data(), room.size(), 0};
    const std::size_t result = ZSTD_decompressStream(stream.get(), &out, &in);
    if (ZSTD_isError(result) != 0) return unexpected(UnpackError::kDamaged);
    output.took(out.pos);
    if (result == 0 && in.pos == in.size) return output.take();  // else another frame follows
    if (in.pos == in.size && out.pos < out.size) return unexpected(UnpackError::kDamaged);
  }
}

Unpacked unlz4(Bytes bytes, Output output) {
  LZ4F_dctx* made = nullptr;
  if (LZ4F_isError(LZ4F_createDecompressionContext(&made, LZ4F_VERSION)) != 0)
    return unexpected(UnpackError::kDamaged);
  const std::unique_ptr<LZ4F_dctx, LZ4F_errorCode_t (*)(LZ4F_dctx*)> context(made,
                                                                             &LZ4F_freeDecompressionContext);
  for (;;) {
    const auto room = output.room();
    if (room.empty()) return unexpected(UnpackError::kTooLarge);
    std::size_t written = room.size();
    std::size_t read = bytes.size();
    const std::size_t result =
        LZ4F_decompress(context.get(), room.data(), &written, bytes.data(), &read, nullptr);
    if (LZ4F_isError(result) != 0) return unexpected(UnpackError::kDamaged);
    output.took(written);
    bytes = bytes.subspan(read);
    if (result == 0 && bytes.empty()) return output.take();  // else another frame follows
    if (bytes.empty() && written < room.size()) return unexpected(UnpackError::kDamaged);
  }
}

Result<void, UnpackError> unsnap_block(Bytes block, Output& output) {
  const auto* data = reinterpret_cast<const char*>(block.data());
  std::size_t size = 0;
  if (!snappy::GetUncompressedLength(data, block.size(), &size)) return unexpected(UnpackError::kDamaged);
  // The length is the client's word, and snappy cannot shrink more than about 22 to 1.
  if (size / 64 > block.size()) return unexpected(UnpackError::kDamaged);
  return output.append(size, [&](char* to) { return snappy::RawUncompress(data, block.size(), to); });
}

Unpacked unsnap(Bytes bytes, Output output) {
  // Java's framing: 8 bytes of magic, two versions of four bytes, then blocks, each after its i32 length.
  static constexpr std::string_view kMagic("\x82SNAPPY\0", 8);
  constexpr std::size_t kHeaderBytes = 16;
  if (bytes.size() < kHeaderBytes || as_text(bytes.first(kMagic.size())) != kMagic) {
    if (const auto done = unsnap_block(bytes, output); !done) return unexpected(done.error());
    return output.take();
  }
  bytes = bytes.subspan(kHeaderBytes);
  while (!bytes.empty()) {
    if (bytes.size() < 4) return unexpected(UnpackError::kDamaged);
    std::uint32_t size = 0;
    for (const std::byte b : bytes.first(4)) size = (size << 8) | static_cast<std::uint8_t>(b);
    bytes = bytes.subspan(4);
    if (size > bytes.size()) return unexpected(UnpackError::kDamaged);
    if (const auto done = unsnap_block(bytes.first(size), output); !done) return unexpected(done.error());
    bytes = bytes.subspan(size);
  }
  return output.take();
}

// What a codec writes into a buffer that is large enough for anything; `write` gives the bytes, or none.
std::optional<Slice> compressed(std::size_t bytes_max, auto&& write) {
  Buffer buffer(bytes_max);
  const std::optional<std::size_t> size = write(buffer);
  if (!size) return std::nullopt;
  return Slice::copy_of(Bytes(buffer.span()).first(*size));
}

// By ISA-L: zlib takes several times as long, and the shard has others to serve.
std::optional<Slice> gzip(Bytes bytes) {
  std::vector<std::uint8_t> level_buffer(ISAL_DEF_LVL1_DEFAULT);
  isal_zstream stream;
  isal_deflate_stateless_init(&stream);
  stream.gzip_flag = IGZIP_GZIP;
  stream.level = 1;
  stream.level_buf = level_buffer.data();
  stream.level_buf_size = ISAL_DEF_LVL1_DEFAULT;
  stream.end_of_stream = 1;
  stream.flush = NO_FLUSH;
  const std::size_t bytes_max =
      bytes.size() + bytes.size() / 8 + 1024;  // what cannot be compressed is stored
  return compressed(bytes_max, [&](Buffer& out) -> std::optional<std::size_t> {
    stream.next_in = reinterpret_cast<std::uint8_t*>(const_cast<std::byte*>(bytes.data()));
    stream.avail_in = static_cast<std::uint32_t>(bytes.size());
    stream.next_out = reinterpret_cast<std::uint8_t*>(out.data());
    stream.avail_out = static_cast<std::uint32_t>(out.size());
    if (isal_deflate_stateless(&stream) != COMP_OK) return std::nullopt;
    return out.size() - stream.avail_out;
  });
}

// By zlib, whose levels are those of Kafka.
std::optional<Slice> gzip_at(Bytes bytes, int level) {
  constexpr int kWindowBitsWithGzipHeader = 15 + 16;
  constexpr int kMemoryLevel = 8;
  z_stream stream{};
  if (deflateInit2(&stream, level, Z_DEFLATED, kWindowBitsWithGzipHeader, kMemoryLevel, Z_DEFAULT_STRATEGY) !=
      Z_OK)
    return std::nullopt;
  const std::unique_ptr<z_stream, int (*)(z_stream*)> ending(&stream, &deflateEnd);
  return compressed(deflateBound(&stream, bytes.size()), [&](Buffer& out) -> std::optional<std::size_t> {
    stream.next_in = reinterpret_cast<std::uint8_t*>(const_cast<std::byte*>(bytes.data()));
    stream.avail_in = static_cast<std::uint32_t>(bytes.size());
    stream.next_out = reinterpret_cast<std::uint8_t*>(out.data());
    stream.avail_out = static_cast<std::uint32_t>(out.size());
    if (deflate(&stream, Z_FINISH) != Z_STREAM_END) return std::nullopt;
    return out.size() - stream.avail_out;
  });
}

// Java clients read no frame whose blocks depend on each other.
std::optional<Slice> lz4(Bytes bytes, int level = kQuickLz4Level) {
  constexpr int kThoroughLevelMin = 3;
  LZ4F_preferences_t preferences{};
  if (level != kQuickLz4Level) preferences.compressionLevel = std::max(level, kThoroughLevelMin);
  preferences.frameInfo.blockMode = LZ4F_blockIndependent;
  return compressed(
      LZ4F_compressFrameBound(bytes.size(), &preferences), [&](Buffer& out) -> std::optional<std::size_t> {
        const std::size_t size =
            LZ4F_compressFrame(out.data(), out.size(), bytes.data(), bytes.size(), &preferences);
        return LZ4F_isError(size) != 0 ? std::nullopt : std::optional(size);
      });
}

std::optional<Slice> zstd(Bytes bytes, int level = 1) {
  return compressed(ZSTD_compressBound(bytes.size()), [&](Buffer& out) -> std::optional<std::size_t> {
    const std::size_t size = ZSTD_compress(out.data(), out.size(), bytes.data(), bytes.size(), level);
    return ZSTD_isError(size) != 0 ? std::nullopt : std::optional(size);
  });
}

std::optional<Slice> snap(Bytes bytes) {
  return compressed(snappy::MaxCompressedLength(bytes.size()), [&](Buffer& out) {
    std::size_t size = 0;
    snappy::RawCompress(reinterpret_cast<const char*>(bytes.data()), bytes.size(),
                        reinterpret_cast<char*>(out.data()), &size);
    return std::optional(size);
  });
}

}  // namespace

std::optional<Slice> compress(Codec codec, Bytes bytes) {
  switch (codec) {
    case Codec::kNone:
      return Slice::copy_of(bytes);
    case Codec::kGzip:
      return gzip(bytes);
    case Codec::kSnappy:
      return snap(bytes);
    case Codec::kLz4:
      return lz4(bytes);
    case Codec::kZstd:
      return zstd(bytes);
  }
  return std::nullopt;
}

std::optional<Slice> compress_at(Codec codec, int level, Bytes bytes) {
  if (codec == Codec::kGzip) return gzip_at(bytes, level);
  if (codec == Codec::kLz4) return lz4(bytes, level);
  return codec == Codec::kZstd ? zstd(bytes, level) : compress(codec, bytes);
}

Result<Slice, UnpackError> decompress(Codec codec, Bytes bytes, std::size_t bytes_max) {
  switch (codec) {
    case Codec::kNone:
      if (bytes.size() > bytes_max) return unexpected(UnpackError::kTooLarge);
      return Slice::copy_of(bytes);
    case Codec::kGzip:
      return gunzip(bytes, Output(bytes_max));
    case Codec::kSnappy:
      return unsnap(bytes, Output(bytes_max));
    case Codec::kLz4:
      return unlz4(bytes, Output(bytes_max));
    case Codec::kZstd:
      return unzstd(bytes, Output(bytes_max));
  }
  return unexpected(UnpackError::kDamaged);
}

Result<std::size_t, UnpackError> unpack_each(
    const RecordBatchView& batch, std::size_t bytes_max,
    const std::function<bool(const RecordBatchView::Record&)>& visit) {
  const bool is_compressed = batch.codec() != Codec::kNone;
  const auto unpacked = is_compressed ? decompress(batch.codec(), batch.records(), bytes_max)
                                      : Result<Slice, UnpackError>(Slice());
  if (!unpacked) return unexpected(unpacked.error());
  const Bytes records = is_compressed ? unpacked->bytes() : batch.records();
  // Produce takes some compressed batches unseen, so their offsets may be wrong.
  std::int32_t before = -1;
  bool in_order = true;
  const bool parses = batch.for_each(records, [&](const RecordBatchView::Record& record) {
    in_order = record.offset_delta > before && record.offset_delta <= batch.last_offset_delta();
    before = record.offset_delta;
    return in_order && visit(record);
  });
  if (!parses || !in_order) return unexpected(UnpackError::kDamaged);
  return records.size();
}

Slice compressed(Slice batch, Codec codec) {
  if (codec == Codec::kNone) return batch;
  const RecordBatchView view = *RecordBatchView::parse(batch.bytes());
  const auto packed = compress(codec, view.records());
  return packed ? with_records(view, packed->bytes(), view.record_count(), codec) : batch;
}

}  // namespace kontiki::kafka
