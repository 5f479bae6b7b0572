#include "broker/tier/bucket_watch.h"

#include "broker/shard/shard_context.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kBucketProbeAgainUs = 10'000'000;
constexpr std::int64_t kNameBucketTimeoutUs = 5'000'000;

}  // namespace

env::ObjectStore& BucketWatch::store() const {
  return *shard_.options().tier.store;
}

bool BucketWatch::tend() {
  const bool is_wrong = judge_address();
  if (shard_.options().tier.store == nullptr) return is_wrong;
  if (is_wrong) return true;
  const std::int64_t now_us = shard_.clock().monotonic_us();
  if (probing_since_us_ && now_us - *probing_since_us_ >= kBucketProbeAgainUs &&
      !shard_.findings().all().contains({FindingKind::kBucketFails, shard_.self(), std::nullopt}))
    failed(fmt::format("{} has not answered for {} s", store().address(), kBucketProbeAgainUs / 1'000'000));
  if (!works_ && !probing_since_us_ && now_us >= next_probe_us_ && !shard_.cluster().cluster_id().is_zero())
    probe();
  // A mistyped address never works, so the cluster is not tied to it.
  if (works_ && shard_.cluster().tiering().bucket.empty()) name_bucket();
  return true;
}

bool BucketWatch::judge_address() {
  const env::ObjectStore* own = shard_.options().tier.store;
  const std::string& named = shard_.cluster().tiering().bucket;
  const bool is_wrong = own == nullptr ? !named.empty() || shard_.cluster().has_tiered_topics()
                                       : !named.empty() && named != own->address();
  std::vector<Finding> findings;
  if (is_wrong)
    findings.push_back(
        {FindingKind::kWrongBucket,
         shard_.self(),
         {},
         fmt::format("broker {} has {}, but tiered topics need {}", shard_.self().value,
                     own == nullptr ? "no --bucket" : "the bucket " + own->address(),
                     named.empty() ? "one" : named),
         fmt::format(
             "It uploads and deletes nothing, and cannot serve old messages. Start it with --bucket {}.",
             named.empty() ? "s3://NAME/PREFIX" : named)});
  shard_.findings().replace(FindingKind::kWrongBucket, std::move(findings));
  return is_wrong;
}

void BucketWatch::name_bucket() {
  const metadata::Cluster& cluster = shard_.cluster();
  if (is_naming_ || searched_at_ == cluster.applied().value) return;
  if (!cluster.has_tiered_topics()) return void(searched_at_ = cluster.applied().value);
  is_naming_ = true;
  // The next round sees in the metadata whether it has succeeded.
  shard_.submit(metadata::NameBucket{store().address()}, kNameBucketTimeoutUs,
                lifetime_.guard([this](const SubmitResult&) { is_naming_ = false; }));
}

// The next probe waits, so the finding stays while only some requests fail again and again.
void BucketWatch::failed(const std::string& message) {
  works_ = false;
  next_probe_us_ = shard_.clock().monotonic_us() + kBucketProbeAgainUs;
  shard_.findings().raise(
      {FindingKind::kBucketFails,
       shard_.self(),
       {},
       fmt::format("the bucket fails for broker {}: {}", shard_.self().value, message),
       "The broker tries again. Meanwhile tiered topics grow on its disk, and consumers of old messages wait. Check "
       "the bucket, its keys and the network."});
}

void BucketWatch::probe() {
  probing_since_us_ = shard_.clock().monotonic_us();
  const std::string name =
      fmt::format("kontiki-probe/{}-{}", shard_.cluster().cluster_id().text(), shard_.self().value);
  // A copy of a data folder changes nothing in the bucket.
  if (shard_.options().accept_old_copy) return list_probe(name);
  store().put(name, {name}, shard_.executor(),
              lifetime_.guard([this, name](const Result<void, env::ObjectError>& written) {
                written ? read_probe(name) : probed(written);
              }));
}

void BucketWatch::read_probe(const std::string& name) {
  store().get(
      name, 1, name.size() - 1, shard_.executor(),
      lifetime_.guard([this, name](const Result<Slice, env::ObjectError>& bytes) {
        if (!bytes) return probed(unexpected(bytes.error()));
        if (bytes->text() == name.substr(1)) return list_probe(name);
        probed(unexpected(env::ObjectError{store().address() + name + " has other bytes than were written"}));
      }));
}

void BucketWatch::list_probe(const std::string& name) {
  store().list(
      {name, "", 1}, shard_.executor(),
      lifetime_.guard([this, name](const Result<std::vector<env::ListedObject>, env::ObjectError>& listed) {
        if (!listed) return probed(unexpected(listed.error()));
        if (shard_.options().accept_old_copy) return probed({});
        if (!listed->empty() && listed->front().name == name) return remove_probe(name);
        probed(unexpected(env::ObjectError{"the listing lacks " + store().address() + name}));
      }));
}

void BucketWatch::remove_probe(const std::string& name) {
  store().remove(name, shard_.executor(),
                 lifetime_.guard([this](const Result<void, env::ObjectError>& removed) { probed(removed); }));
}

void BucketWatch::probed(const Result<void, env::ObjectError>& result) {
  probing_since_us_.reset();
  if (!result) {
    ++shard_.metrics().tier.failures;
    return failed(result.error().message);
  }
  works_ = shard_.clock().monotonic_us() >= next_probe_us_;
  if (works_) shard_.findings().clear(FindingKind::kBucketFails, shard_.self());
}

}  // namespace kontiki::broker
