// BucketStore: the bucket of `kontiki server --bucket`, as the broker sees it. Threads of its own send the requests. Downloads
// have their own threads, so they never wait behind an upload. The Server owns it until the process ends.
#pragma once

#include "bucket/bucket.h"
#include "env/object_store.h"
#include "posix/workers.h"

#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace kontiki::server {

class BucketStore final : public env::ObjectStore {
 public:
  // It checks the flags and the variables, and sends nothing.
  static bucket::Outcome<std::unique_ptr<BucketStore>> open(const std::string& place,
                                                            const bucket::Access& access);
  BucketStore(bucket::Address address, bucket::Access access, bucket::Bucket first);

  const std::string& address() const override { return text_; }
  void put(std::string name, std::vector<std::string> parts, env::Executor& executor,
           Done<void> done) override;
  void get(std::string name, std::uint64_t at, std::size_t bytes, env::Executor& executor,
           Done<Slice> done) override;
  void list(env::ObjectRange range, env::Executor& executor,
            Done<std::vector<env::ListedObject>> done) override;
  void remove(std::string name, env::Executor& executor, Done<void> done) override;

 private:
  template <class T, class Request>
  void run(posix::Workers& workers, Request request, env::Executor& executor, Done<T> done);
  bucket::Outcome<bucket::Bucket> take_client();

  const bucket::Address address_;
  const bucket::Access access_;
  const std::string text_;
  std::mutex mutex_;
  // The mutex guards them. There is at most one for each thread.
  std::vector<bucket::Bucket> idle_;
  posix::Workers readers_;
  posix::Workers writers_;
};

}  // namespace kontiki::server
