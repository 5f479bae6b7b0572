// DurableWrites: direct writes that are durable when they end (Linux AIO with RWF_DSYNC). The loop gives them to the
// device itself, and hears of their end, so no other thread has to wake up. Part of a LoopContext, and used on its thread.
#pragma once

#include "base/slice.h"
#include "env/executor.h"
#include "posix/descriptor.h"
#include "posix/readiness.h"

#include <cstdint>
#include <functional>
#include <linux/aio_abi.h>
#include <memory>
#include <optional>
#include <vector>

namespace kontiki::posix {

struct DurableWrite {
  std::uint64_t at = 0;
  Slice pages;  // aligned, in memory and in the file
  // The bytes that are durable, or the negative error number. EAGAIN means that the loop would have had to wait.
  std::optional<std::int64_t> result = {};
  env::Task ended = {};  // is posted to the loop
  iocb request = {};     // the kernel's event points to it, and Valgrind reads it from there
};

class DurableWrites final : private Watcher {
 public:
  using Post = std::function<void(env::Task)>;
  DurableWrites(Readiness& readiness, Post post);
  ~DurableWrites() override;  // waits for the writes under way
  DurableWrites(const DurableWrites&) = delete;
  DurableWrites& operator=(const DurableWrites&) = delete;

  // `file` is open with O_DIRECT. Returns false if the system refuses the write; nothing has happened then.
  bool submit(int file, const std::shared_ptr<DurableWrite>& write);
  // Blocks until the write has its result.
  void await(const DurableWrite& write);

 private:
  void ready(std::uint32_t events) override;
  void collect(long count_min);

  const Post post_;
  const Descriptor bell_;                                 // an eventfd
  aio_context_t context_ = 0;                             // 0: the system has none for us
  std::vector<std::shared_ptr<DurableWrite>> under_way_;  // at most kWritesMax
};

}  // namespace kontiki::posix
