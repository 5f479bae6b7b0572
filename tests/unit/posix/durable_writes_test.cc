// A shard submits a lone direct write itself. The promises of sync_async hold all the same.
#include "posix/disk/durable_writes.h"

#include "base/prng.h"
#include "posix/disk/direct_writes.h"
#include "posix/disk/posix_disk.h"
#include "unit/posix/loop.h"
#include "unit/posix/sync_calls.h"

#include <gtest/gtest.h>

#include <csignal>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>

namespace kontiki::posix {
namespace {

class DurableWritesTest : public testing::Test {
 protected:
  static constexpr int kFlushes = 200;

  // The build folder is on a real disk more often than /tmp.
  DurableWritesTest() {
    std::string name = "kontiki-durable-XXXXXX";
    folder = ::mkdtemp(name.data());
    file = *disk->open(path(), env::OpenMode::kCreate);
  }
  ~DurableWritesTest() override {
    loop.stop();
    file.reset();
    disk.reset();
    std::filesystem::remove_all(folder);
  }
  std::string path() const { return folder + "/log"; }

  // Only ext4 and XFS take direct writes, and a sandbox may forbid AIO.
  bool system_has_them() const {
    const Descriptor other(::open(path().c_str(), O_RDWR | O_CLOEXEC));
    aio_context_t context = 0;
    return DirectWrites::of(other.number()) != nullptr && ::syscall(SYS_io_setup, 1L, &context) == 0;
  }

  // These two run on the loop.
  void write(std::uint64_t at, std::size_t bytes, bool is_direct) {
    const std::string text(bytes, static_cast<char>(1 + prng.below(255)));
    const std::vector pieces{Slice::copy_of(text)};
    EXPECT_TRUE(is_direct ? file->write_direct(at, pieces) : file->write(at, pieces));
    model.resize(std::max<std::size_t>(model.size(), at + bytes));
    model.replace(at, bytes, text);
  }
  void append() { write(model.size(), 10, true); }

  // Runs `before`, sync_async and `meanwhile` in one task. Returns the result of the sync.
  bool sync_between(const std::function<void()>& before, const std::function<void()>& meanwhile = [] {}) {
    Awaited<bool> synced;
    loop.run([&] {
      before();
      file->sync_async(loop.executor(), [&](auto result) { synced.set(result.has_value()); });
      meanwhile();
    });
    const bool is_synced = synced.wait().value_or(false);
    loop.run([] {});
    return is_synced;
  }
  void append_and_sync(int times) {
    for (int i = 0; i < times; ++i) ASSERT_TRUE(sync_between([&] { append(); }));
  }

  void expect_model_in_file() const {
    std::ifstream in(path(), std::ios::binary);
    const std::string found{std::istreambuf_iterator<char>(in), {}};
    ASSERT_TRUE(found.starts_with(model));
    ASSERT_EQ(found.find_first_not_of('\0', model.size()), std::string::npos);
  }

  // Returns nothing unless a durable write needs a flush of the device, and the system counts those.
  std::optional<std::uint64_t> device_flushes() const {
    constexpr std::size_t kFlushesField = 15;
    struct stat info{};
    EXPECT_EQ(::stat(path().c_str(), &info), 0);
    std::string device =
        "/sys/dev/block/" + std::to_string(major(info.st_dev)) + ":" + std::to_string(minor(info.st_dev));
    if (std::filesystem::exists(device + "/partition")) device += "/..";
    int writes_through = 1;
    std::ifstream(device + "/queue/fua") >> writes_through;
    std::ifstream counts(device + "/stat");
    const std::vector<std::uint64_t> fields{std::istream_iterator<std::uint64_t>(counts), {}};
    if (writes_through != 0 || fields.size() <= kFlushesField || fields[kFlushesField] == 0)
      return std::nullopt;
    return fields[kFlushesField];
  }

  std::string folder;
  Loop loop;
  std::unique_ptr<PosixDisk> disk = std::make_unique<PosixDisk>();
  std::unique_ptr<env::File> file;
  Prng prng{1};
  std::string model;
};

TEST_F(DurableWritesTest, ALogIsFlushedToTheDeviceWithoutAnotherThread) {
  append_and_sync(1);
  const int calls = sync_calls;
  const auto flushes = device_flushes();
  append_and_sync(kFlushes);
  expect_model_in_file();
  // The kernel refuses some, for example when it has to wait for the device's queue.
  if (system_has_them()) {
    EXPECT_LT(sync_calls - calls, kFlushes);
  }
  if (flushes) {
    EXPECT_GE(device_flushes(), *flushes + kFlushes);
  }
}

TEST_F(DurableWritesTest, AnyOtherChangeNeedsASyncOfTheWholeFile) {
  const std::vector<std::function<void()>> changes = {
      [&] { file = *disk->open(path(), env::OpenMode::kWrite); },
      [&] { write(model.size() + 20'000, 10, false); },
      [&] { EXPECT_TRUE(file->truncate(model.size() + 50'000)); }, [&] { append(); }};
  for (std::size_t i = 0; i < changes.size(); ++i) {
    ASSERT_TRUE(sync_between([&] { write(0, 4096, true); }));
    const int calls = sync_calls;
    ASSERT_TRUE(sync_between([&] {
      changes[i]();
      write(0, 4096, true);
    }));
    EXPECT_EQ(sync_calls - calls, 1) << i;
  }
}

TEST_F(DurableWritesTest, ASyncDoesNotOvertakeAnEarlierOne) {
  Awaited<bool> may_end;
  Awaited<bool> first;
  Awaited<bool> begun;
  next_sync = [&] {
    begun.set(true);
    return may_end.wait() ? 0 : -1;
  };
  bool is_early = true;
  Awaited<bool> second;
  loop.run([&] {
    write(100'000, 10, false);
    write(0, 4096, true);
    file->sync_async(loop.executor(), [&](auto result) { first.set(result.has_value()); });
  });
  ASSERT_TRUE(begun.wait());
  loop.run([&] {
    write(0, 4096, true);
    file->sync_async(loop.executor(), [&](auto result) { second.set(result.has_value() && !is_early); });
    loop.executor().schedule(50'000, [&] {
      is_early = false;
      may_end.set(true);
    });
  });
  EXPECT_EQ(first.wait(), true);
  EXPECT_EQ(second.wait(), true);
  loop.run([] {});
}

// A limit of the file's size stands in for a device that fails once.
TEST_F(DurableWritesTest, AFailedWriteIsNotRetried) {
  ASSERT_TRUE(sync_between([&] { write(0, 200'000, true); }));
  rlimit usual{};
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &usual), 0);
  const rlimit small{100'000, usual.rlim_max};
  const auto handler = std::signal(SIGXFSZ, SIG_IGN);
  const bool is_submitted = system_has_them();
  const bool is_synced = sync_between(
      [&] {
        append();
        EXPECT_EQ(::setrlimit(RLIMIT_FSIZE, is_submitted ? &small : &usual), 0);
      },
      [&] { EXPECT_EQ(::setrlimit(RLIMIT_FSIZE, &usual), 0); });
  ASSERT_NE(std::signal(SIGXFSZ, handler), SIG_ERR);
  EXPECT_EQ(is_synced, !is_submitted);
  EXPECT_EQ(sync_between([&] { append(); }), !is_submitted);
  EXPECT_EQ(loop.run([&] { return file->sync().has_value(); }), !is_submitted);
}

TEST_F(DurableWritesTest, OtherWorkOnTheFileMayBeginDuringAWrite) {
  const std::vector<std::function<void()>> works = {
      [] {},
      [&] { append(); },
      [&] { write(prng.below(model.size()), 1 + prng.below(9000), prng.chance(1, 2)); },
      [&] { write(model.size(), 1 + prng.below(9000), false); },
      [&] { EXPECT_TRUE(file->sync()); },
      [&] {
        model.resize(1 + prng.below(model.size()));
        EXPECT_TRUE(file->truncate(model.size()));
      },
      [&] {
        std::string found(model.size(), '\0');
        EXPECT_EQ(file->read(0, std::as_writable_bytes(std::span(found))).value_or(0), model.size());
        EXPECT_TRUE(found == model);
      }};
  for (int step = 0; step < 300 && !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    ASSERT_TRUE(sync_between([&] { write(model.size(), 1 + prng.below(6000), true); },
                             works[prng.below(works.size())]));
    append_and_sync(static_cast<int>(1 + prng.below(2)));
    if (prng.chance(1, 4)) expect_model_in_file();
  }
  expect_model_in_file();
}

TEST_F(DurableWritesTest, TheFileMayBeClosedDuringAWrite) {
  append_and_sync(2);
  EXPECT_TRUE(sync_between([&] { append(); }, [&] { file.reset(); }));
  expect_model_in_file();
}

TEST_F(DurableWritesTest, TheLoopMayEndDuringAWrite) {
  append_and_sync(2);
  {
    AsioExecutor last;
    last.post([&] {
      append();
      file->sync_async(last, [](auto) { ADD_FAILURE() << "a task ran after the end of its loop"; });
      last.stop();
    });
    last.run();
    if (!system_has_them()) disk.reset();  // its thread answers to the loop
  }
  EXPECT_TRUE(file->sync());
  expect_model_in_file();
}

}  // namespace
}  // namespace kontiki::posix
