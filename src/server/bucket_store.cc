#include "server/bucket_store.h"

#include "base/log.h"
#include "server/thread_priority.h"

#include <algorithm>
#include <utility>

namespace kontiki::server {
namespace {

constexpr std::size_t kBucketReaders = 32;
constexpr std::size_t kBucketWriters = 16;
// Only a piece with a giant batch takes more than one request.
constexpr std::size_t kBucketRangeBytesMax = 32u << 20;

bucket::Outcome<Slice> read_range(bucket::Bucket& client, const std::string& name, std::uint64_t at,
                                  Buffer& whole) {
  const std::size_t bytes = whole.size();
  for (std::size_t done = 0; done < bytes; done += kBucketRangeBytesMax) {
    const auto part = client.get_range(
        name, at + done, whole.span().subspan(done, std::min(bytes - done, kBucketRangeBytesMax)));
    if (!part) return unexpected(part.error());
  }
  return Slice(whole);
}

// Each part goes as soon as it is copied, so the object is not in memory twice.
std::string joined_parts(std::vector<std::string> parts) {
  std::size_t bytes = 0;
  for (const std::string& part : parts) bytes += part.size();
  std::string whole;
  whole.reserve(bytes);
  for (std::string& part : parts) whole += std::exchange(part, {});
  return whole;
}

}  // namespace

bucket::Outcome<std::unique_ptr<BucketStore>> BucketStore::open(const std::string& place,
                                                                const bucket::Access& access) {
  const auto address = bucket::Address::parse(place);
  if (!address) return bucket::failed(bucket::ExitCode::kUsage, "--bucket " + address.error());
  auto first = bucket::Bucket::open(*address, access);
  if (!first) return unexpected(first.error());
  log(LogLevel::kInfo, "Tiered topics use {} with the keys of {}.", first->address_of(""),
      first->key_source());
  return std::make_unique<BucketStore>(*address, access, std::move(*first));
}

BucketStore::BucketStore(bucket::Address address, bucket::Access access, bucket::Bucket first)
    : address_(std::move(address)),
      access_(std::move(access)),
      text_(first.address_of("")),
      readers_(kBucketReaders, "bucket-read"),
      writers_(kBucketWriters, "bucket-write") {
  idle_.push_back(std::move(first));
}

bucket::Outcome<bucket::Bucket> BucketStore::take_client() {
  const std::lock_guard lock(mutex_);
  if (idle_.empty()) return bucket::Bucket::open(address_, access_);
  bucket::Bucket client = std::move(idle_.back());
  idle_.pop_back();
  return client;
}

template <class T, class Request>
void BucketStore::run(posix::Workers& workers, Request request, env::Executor& executor, Done<T> done) {
  workers.add([this, request = std::move(request), &executor, done = std::move(done)]() mutable {
    yield_to_shards("uploads and downloads");
    auto client = take_client();
    bucket::Outcome<T> outcome = client ? request(*client) : unexpected(client.error());
    if (client) {
      const std::lock_guard lock(mutex_);
      idle_.push_back(std::move(*client));
    }
    executor.post([outcome = std::move(outcome), done = std::move(done)]() mutable {
      if (!outcome)
        return done(
            unexpected(env::ObjectError{outcome.error().message, bucket::lacks_object(outcome.error())}));
      if constexpr (std::is_void_v<T>)
        done({});
      else
        done(std::move(*outcome));
    });
  });
}

void BucketStore::put(std::string name, std::vector<std::string> parts, env::Executor& executor,
                      Done<void> done) {
  auto request = [name = std::move(name), parts = std::move(parts)](bucket::Bucket& client) mutable {
    return client.put(name, joined_parts(std::move(parts)));
  };
  run<void>(writers_, std::move(request), executor, std::move(done));
}

void BucketStore::get(std::string name, std::uint64_t at, std::size_t bytes, env::Executor& executor,
                      Done<Slice> done) {
  // The shard allocates the piece. The allocator would keep a peak of its own for each group of the downloading threads.
  auto request = [name = std::move(name), at, whole = Buffer(bytes)](bucket::Bucket& client) mutable {
    return read_range(client, name, at, whole);
  };
  run<Slice>(readers_, std::move(request), executor, std::move(done));
}

void BucketStore::list(env::ObjectRange range, env::Executor& executor,
                       Done<std::vector<env::ListedObject>> done) {
  using Listed = std::vector<env::ListedObject>;
  auto request = [range = std::move(range)](bucket::Bucket& client) -> bucket::Outcome<Listed> {
    auto objects = client.sized_objects(range.start, range.before, range.count_max);
    if (!objects) return unexpected(objects.error());
    Listed listed;
    for (bucket::SizedObject& object : *objects) listed.push_back({std::move(object.name), object.bytes});
    return listed;
  };
  run<Listed>(writers_, std::move(request), executor, std::move(done));
}

void BucketStore::remove(std::string name, env::Executor& executor, Done<void> done) {
  auto request = [name = std::move(name)](bucket::Bucket& client) { return client.remove(name); };
  run<void>(writers_, std::move(request), executor, std::move(done));
}

}  // namespace kontiki::server
