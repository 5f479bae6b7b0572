#include "gateway/calls/inflater.h"

#include "base/check.h"

#include <zlib.h>

#include <utility>

namespace kontiki::gateway {

Inflater::Inflater() : stream_(std::make_unique<z_stream>()) {
  constexpr int kEitherHeader = 32;
  const int result = inflateInit2(stream_.get(), MAX_WBITS + kEitherHeader);
  CHECK(result == Z_OK, "zlib has memory");
}

Inflater::~Inflater() {
  inflateEnd(stream_.get());
}

void Inflater::feed(std::string bytes) {
  input_ = std::move(bytes);
  stream_->next_in = reinterpret_cast<Bytef*>(input_.data());
  stream_->avail_in = static_cast<uInt>(input_.size());
  needs_input_ = false;
}

Result<std::string, std::string> Inflater::take(std::size_t bytes_max) {
  std::string output(bytes_max, '\0');
  stream_->next_out = reinterpret_cast<Bytef*>(output.data());
  stream_->avail_out = static_cast<uInt>(bytes_max);
  while (stream_->avail_out > 0 && !needs_input_) {
    if (is_at_end_ && stream_->avail_in > 0) inflateReset(stream_.get());
    const int result = inflate(stream_.get(), Z_NO_FLUSH);
    if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR)
      return unexpected<std::string>(stream_->msg == nullptr ? zError(result) : stream_->msg);
    is_at_end_ = result == Z_STREAM_END;
    needs_input_ = stream_->avail_in == 0 && (is_at_end_ || stream_->avail_out > 0);
  }
  output.resize(bytes_max - stream_->avail_out);
  return output;
}

}  // namespace kontiki::gateway
