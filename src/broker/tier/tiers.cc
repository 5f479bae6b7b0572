#include "broker/tier/tiers.h"

#include "broker/cluster/expiry_calls.h"
#include "broker/cluster/health/shared_settings.h"
#include "broker/log/downloads.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "broker/tier/rebuild.h"
#include "broker/tier/sweep.h"
#include "metadata/tiering.h"
#include "model/era.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kTierRoundMs = 1000;
constexpr std::size_t kUploadsAtOnce = 2;
constexpr std::size_t kListingsAtOnce = 4;
// It follows a failure. It also lies between two uploads for local retention, and between two listings.
constexpr std::int64_t kTierPauseUs = 5'000'000;
constexpr std::int64_t kUploadPatienceUs = 20'000'000;
// A listing takes one request for so many objects. The pauses between two inventories are for each request.
constexpr std::size_t kObjectsOfOneRequest = 1000;
constexpr std::int64_t kInventoryAgainUs = 3'600'000'000;
constexpr std::int64_t kInventoryAfterLossUs = 15'000'000;

// The share of the log's size that the messages from there on would have if all were alike.
std::uint64_t estimated_bytes_from(const PartitionHost& host, Offset from) {
  const partition::Partition& state = host.partition();
  const std::int64_t all = std::max<std::int64_t>(state.messages_from(host.partition_log().local_start()), 1);
  return static_cast<std::uint64_t>(static_cast<double>(host.replica()->size_bytes()) *
                                    static_cast<double>(state.messages_from(from)) /
                                    static_cast<double>(all));
}

Finding too_many_objects(NodeId broker, LogId log_id) {
  return {
      FindingKind::kTooManyObjects, broker, log_id,
      fmt::format("it has {} objects in the bucket, and can have no more", partition::Tier::kRowsMax),
      "New messages stay on the brokers' disks. Lower the topic's retention.ms or retention.bytes, or trim it."};
}

Finding bucket_changes_wait(NodeId broker) {
  return {
      FindingKind::kLeftOutObjects,
      broker,
      {},
      fmt::format("broker {} uploads and deletes nothing in the bucket while it runs with --accept-old-copy",
                  broker.value),
      "The original of its data folder may still use the bucket. If this copy has replaced the original, restart the "
      "broker without the flag. Until then, new messages of tiered topics stay on its disk."};
}

// Visits the entries behind `last`, and then those up to it, until `visit` returns false.
void visit_in_turn(auto& entries, LogId last, auto visit) {
  auto at = entries.upper_bound(last);
  for (std::size_t left = entries.size(); left > 0; --left, ++at) {
    if (at == entries.end()) at = entries.begin();
    if (!visit(at->first, at->second)) return;
  }
}

}  // namespace

Tiers::Tiers(ShardContext& shard) : shard_(shard), timer_(shard.deadlines(), [this] { tend(); }) {}

void Tiers::follow_metadata() {
  if (shard_.number() != 0 || shard_.is_stopped()) return;
  if (!watch_) watch_.emplace(shard_);
  if (!tombstones_) tombstones_.emplace(shard_);
  if (shard_.options().tier.store != nullptr || !shard_.cluster().tiering().bucket.empty())
    timer_.within(kTierRoundMs);
}

void Tiers::bucket_failed(const std::string& message) {
  if (watch_) watch_->failed(message);
}

void Tiers::stop() {
  uploads_.clear();
  listings_.clear();
  tombstones_.reset();
  watch_.reset();
  tiered_.clear();
}

void Tiers::applied(PartitionHost& host, std::span<const Entry> entries) {
  if (shard_.is_stopped()) return;
  const auto [at, is_new] = tiered_.try_emplace(host.id());
  if (is_new) {
    timer_.within(kTierRoundMs);
    shard_.post_to_shard(0, [](ShardContext& first) {
      if (!first.is_stopped()) first.tiers().timer_.within(kTierRoundMs);
    });
  }
  if (!at->second) return;
  UploadBacklog& backlog = at->second->backlog;
  const std::uint64_t before = backlog.bytes();
  const std::int64_t now_us = shard_.clock().monotonic_us();
  for (const Entry& entry : entries)
    if (entry.header.kind == EntryKind::kData)
      backlog.add(entry.header.base_offset, entry.payload.size(), now_us);
  const std::size_t full = shard_.options().tier.object_bytes;
  if (before <= full && backlog.bytes() > full) timer_.within(0);
}

void Tiers::tend() {
  if (shard_.is_stopped()) return;
  if (shard_.number() == 0) doubt_endpoint();
  std::vector<Finding> full;
  std::vector<Finding> left_out;
  for (auto at = tiered_.begin(); at != tiered_.end();) {
    PartitionHost* host = shard_.host(at->first);
    const bool is_gone = host == nullptr || host->replica() == nullptr || !host->partition().is_tiered();
    // Only the leader reads objects, so only it can see that a missing one is back.
    shard_.downloads().note_start(at->first,
                                  is_gone || !host->leads() ? share::kOffsetMax : host->log_start());
    if (is_gone || !host->leads()) shard_.findings().clear(FindingKind::kMissingObject, kNoNode, at->first);
    if (is_gone) {
      at = tiered_.erase(at);
      continue;
    }
    if (Lead* lead = lead_of(*host)) {
      lead->backlog.pass(next_upload_of(*host), host->partition().high_watermark());
      if (!host->partition().awaits_objects())
        lead->expiry.read_oldest(shard_.downloads(), at->first, host->partition().tier(),
                                 host->replica()->retention(),
                                 shard_.clock().monotonic_us() / 1000 + shard_.wall_ahead().expiring_ms);
      report_objects(*host, *lead, left_out);
      expire(*host, *lead);
      if (host->partition().tier().rows().size() >= partition::Tier::kRowsMax)
        full.push_back(too_many_objects(shard_.self(), at->first));
    }
    ++at;
  }
  shard_.findings().replace(FindingKind::kTooManyObjects, std::move(full));
  if (tombstones_ && shard_.options().accept_old_copy && !shard_.cluster().tiering().tombstones.empty())
    left_out.push_back(bucket_changes_wait(shard_.self()));
  shard_.findings().replace(FindingKind::kLeftOutObjects, std::move(left_out));
  for (const auto& [log_id, upload] : uploads_)
    if (upload->unanswered_us() >= kUploadPatienceUs)
      shard_.post_to_shard(0, [](ShardContext& first) {
        first.tiers().bucket_failed(fmt::format("an upload to {} has taken over {} s",
                                                first.options().tier.store->address(),
                                                kUploadPatienceUs / 1'000'000));
      });
  begin_errands();
  const bool watches = watch_ && watch_->tend();
  if (tombstones_ && !is_endpoint_doubted_) tombstones_->tend();
  if (watches || !tiered_.empty()) timer_.within(kTierRoundMs);
}

void Tiers::doubt_endpoint() {
  const bool is_doubted = may_be_outvoted(shard_, kSharedEndpoint);
  if (std::exchange(is_endpoint_doubted_, is_doubted) == is_doubted) return;
  for (std::size_t number = 1; number < shard_.shard_count(); ++number)
    shard_.post_to_shard(number,
                         [is_doubted](ShardContext& at) { at.tiers().is_endpoint_doubted_ = is_doubted; });
}

// A reader that has met a loss has raised a finding of its own.
void Tiers::report_objects(PartitionHost& host, Lead& lead, std::vector<Finding>& left_out) {
  const metadata::Cluster& cluster = shard_.cluster();
  // A recovery has lost the topic's settings, so wrong_bucket does not name a broker without a bucket.
  if (!lead.inventory && shard_.options().tier.store == nullptr && cluster.tiering().bucket.empty() &&
      !metadata::is_tiered(cluster.partition(host.id())->topic->configs))
    lead.inventory = Inventory::of(host, lead.folder, {}, host.partition().tier().end());
  Findings& findings = shard_.findings();
  auto missing = lead.inventory ? lead.inventory->finding_of_missing(host, lead.folder) : std::nullopt;
  if (missing && !findings.all().contains({FindingKind::kMissingObject, shard_.self(), host.id()}))
    findings.raise(std::move(*missing));
  else
    findings.clear(FindingKind::kMissingObject, kNoNode, host.id());
  if (!lead.inventory) return;
  if (auto finding = lead.inventory->finding_of_left_out(host, lead.folder))
    left_out.push_back(std::move(*finding));
  if (shard_.options().accept_old_copy && (host.partition().deleted_below() > lead.swept_below ||
                                           host.partition().messages_from(next_upload_of(host)) > 0))
    left_out.push_back(bucket_changes_wait(shard_.self()));
}

// Null unless the host serves.
Tiers::Lead* Tiers::lead_of(PartitionHost& host) {
  std::optional<Lead>& lead = tiered_.at(host.id());
  const auto ref = shard_.cluster().partition(host.id());
  if (!host.serves() || !ref) {
    lead.reset();
    return nullptr;
  }
  if (lead && lead->term == host.replica()->term()) return &*lead;
  lead = Lead{host.replica()->term(), partition_folder(ref->topic->name, ref->topic->id, ref->partition)};
  if (const Offset next = next_upload_of(host); next < host.partition().high_watermark())
    lead->backlog.add(next, estimated_bytes_from(host, next), shard_.clock().monotonic_us());
  if (era_of(lead->term) > 0) {
    lead->expiry.set_left_out(std::nullopt);
  } else if (host.partition().tier().is_blank() && host.partition().deleted_below() == Offset(0)) {
    lead->inventory.emplace();
    lead->inventory_us = shard_.clock().monotonic_us();
  }
  return &*lead;
}

Tiers::Lead* Tiers::lead_in(LogId log_id, Term term) {
  const auto at = tiered_.find(log_id);
  return at != tiered_.end() && at->second && at->second->term == term ? &*at->second : nullptr;
}

// The start of a mirror's copy follows its source.
void Tiers::expire(PartitionHost& host, Lead& lead) {
  const partition::Partition& state = host.partition();
  const std::int64_t steady_ms = shard_.clock().monotonic_us() / 1000;
  lead.expiry.let_rest(state.high_watermark(), steady_ms, shard_.options().node.storage.retention_rest_ms);
  if (host.is_copy() || state.awaits_objects() || !has_bucket_of_cluster(shard_)) return;
  const auto expired_within = [expiry = lead.expiry](PartitionHost& at,
                                                     const std::optional<multiraft::ExpiryLimits>& limits) {
    const std::int64_t now_ms =
        at.shard().clock().monotonic_us() / 1000 + at.shard().wall_ahead().expiring_ms;
    storage::Retention retention = at.replica()->retention();
    retention.keep_from = at.retention_policy().to_be_moved_from();
    if (limits) retention = limits->narrow(retention, now_ms);
    return storage::Expired{.start = expiry.expired_below(at.partition().tier(), retention, now_ms)};
  };
  if (expired_within(host, std::nullopt).start > state.deleted_below())
    expire_by_majority(host, expired_within);
}

void Tiers::begin_errands() {
  if (!may_read_bucket(shard_)) return;
  const auto leader = [this](LogId log_id, const std::optional<Lead>& lead) {
    PartitionHost* host = lead ? shard_.host(log_id) : nullptr;
    return host != nullptr && host->serves() && host->replica()->term() == lead->term ? host : nullptr;
  };
  visit_in_turn(tiered_, last_upload_, [&](LogId log_id, std::optional<Lead>& lead) {
    if (uploads_.size() >= kUploadsAtOnce || !may_change_bucket(shard_)) return false;
    PartitionHost* host = leader(log_id, lead);
    if (host != nullptr && !uploads_.contains(log_id) && is_upload_due(*host, *lead))
      begin_upload(*host, *lead);
    return true;
  });
  visit_in_turn(tiered_, last_listing_, [&](LogId log_id, const std::optional<Lead>& lead) {
    if (listings_.size() >= kListingsAtOnce) return false;
    PartitionHost* host = leader(log_id, lead);
    if (host != nullptr && !listings_.contains(log_id)) begin_listing(*host, *lead);
    return true;
  });
}

bool Tiers::is_upload_due(const PartitionHost& host, Lead& lead) {
  const partition::Partition& state = host.partition();
  const std::int64_t now_us = shard_.clock().monotonic_us();
  const Offset decided = host.partition_log().end(Isolation::kReadCommitted);
  if (now_us < lead.upload_from_us || state.awaits_objects() ||
      state.tier().rows().size() >= partition::Tier::kRowsMax)
    return false;
  if (!lead.inventory || !lead.inventory->allows_uploads(state.deleted_below(), is_endpoint_doubted_))
    return false;
  if (has_expired_behind_objects(host)) return true;
  if (next_upload_of(host) >= decided) return false;
  const TierOptions& options = shard_.options().tier;
  if (lead.backlog.bytes() > options.object_bytes) return true;
  if (now_us < lead.ask_retention_from_us) return false;
  lead.ask_retention_from_us = now_us + std::min(kTierPauseUs, options.upload_every_ms * 1000);
  if (lead.backlog.waited_us(now_us) >= options.upload_every_ms * 1000) return true;
  return host.retention_policy().awaits_upload(decided);
}

void Tiers::begin_upload(PartitionHost& host, const Lead& lead) {
  const LogId log_id = last_upload_ = host.id();
  const auto ended = [this, log_id, known_bytes = lead.backlog.bytes()](bool has_succeeded) {
    const std::unique_ptr<Upload> upload = std::move(uploads_.extract(log_id).mapped());
    Lead* same = lead_in(log_id, upload->term());
    const PartitionHost* still = shard_.host(log_id);
    if (same != nullptr && !has_succeeded)
      same->upload_from_us = shard_.clock().monotonic_us() + kTierPauseUs;
    if (same != nullptr && has_succeeded && still != nullptr) {
      // A full object that was larger than the estimate may have any amount behind it.
      const std::uint64_t estimate = same->backlog.bytes();
      const std::uint64_t done =
          upload->is_full() ? upload->read_bytes() : std::max(known_bytes, upload->read_bytes());
      const std::uint64_t unknown = upload->is_full() ? shard_.options().tier.object_bytes + 1 : 0;
      same->backlog.set_bytes(estimate > done ? estimate - done : unknown);
      same->backlog.pass(next_upload_of(*still), still->partition().high_watermark());
    }
    begin_errands();
  };
  uploads_[log_id] = std::make_unique<Upload>(host, lead.folder, ended);
}

bool Tiers::is_inventory_due(const PartitionHost& host, const Lead& lead) {
  if (!lead.inventory) return true;
  const bool has_loss =
      lead.inventory->first_missing(host.partition().deleted_below()) != nullptr ||
      (is_endpoint_doubted_ && !lead.inventory->has_newest_row && !host.partition().tier().rows().empty()) ||
      shard_.findings().all().contains({FindingKind::kMissingObject, shard_.self(), host.id()});
  const auto requests = static_cast<std::int64_t>(lead.inventory->listed_objects / kObjectsOfOneRequest) + 1;
  return shard_.clock().monotonic_us() - lead.inventory_us >=
         requests * (has_loss ? kInventoryAfterLossUs : kInventoryAgainUs);
}

// An upload that was given up may land after the start has passed it. So each inventory decides anew whether a sweep is due.
void Tiers::take_inventory(LogId log_id, Term term, Offset start, Inventory inventory) {
  Lead* lead = lead_in(log_id, term);
  if (lead == nullptr) return;
  lead->swept_below = inventory.has_deleted ? Offset(0) : start;
  std::map<Offset, std::int64_t> times;
  for (const Inventory::LeftOut& run : inventory.left_out) times[run.last_end] = run.newest_ms;
  lead->expiry.set_left_out(std::move(times));
  // A reader's finding ends when its object is back, even if no reader comes again.
  if (lead->inventory)
    for (const Inventory::Missing& old : lead->inventory->missing) {
      const Inventory::Missing* still = inventory.first_missing(old.from);
      shard_.downloads().note_read(log_id, old.from,
                                   still == nullptr ? old.end : std::min(old.end, still->from));
    }
  lead->inventory = std::move(inventory);
  lead->inventory_us = shard_.clock().monotonic_us();
}

void Tiers::begin_listing(PartitionHost& host, const Lead& lead) {
  if (shard_.clock().monotonic_us() < lead.listing_from_us) return;
  const LogId log_id = host.id();
  const Term term = lead.term;
  const Offset start = host.partition().deleted_below();
  const auto ended = [this, log_id, term](bool pauses) {
    listings_.erase(log_id);
    if (Lead* same = lead_in(log_id, term); same != nullptr && pauses)
      same->listing_from_us = shard_.clock().monotonic_us() + kTierPauseUs;
    begin_errands();
  };
  std::unique_ptr<Errand> listing;
  if (host.partition().awaits_objects()) {
    // Rows that are lost come from the listing, so it must be that of the right bucket.
    if (is_endpoint_doubted_ && host.partition().tier().end() < next_upload_of(host)) return;
    listing = std::make_unique<Rebuild>(host, lead.folder, [this, log_id, ended](bool has_succeeded) {
      const PartitionHost* still = shard_.host(log_id);
      ended(!has_succeeded || still == nullptr || still->partition().awaits_objects());
    });
  } else if (is_inventory_due(host, lead)) {
    listing = std::make_unique<Stocktaking>(
        host, lead.folder,
        [this, log_id, term, start](Inventory inventory) {
          take_inventory(log_id, term, start, std::move(inventory));
        },
        [ended](bool has_succeeded) { ended(!has_succeeded); });
  } else if (start > lead.swept_below && may_change_bucket(shard_)) {
    listing = std::make_unique<Sweep>(
        shard_, lead.folder, start, [this, log_id, term, start, ended](bool has_succeeded) {
          if (Lead* same = lead_in(log_id, term); same != nullptr && has_succeeded) same->swept_below = start;
          ended(true);
        });
  } else {
    return;
  }
  last_listing_ = log_id;
  listings_[log_id] = std::move(listing);
}

Tiers::Figures Tiers::figures_of(const PartitionHost& host) const {
  Figures figures{.bucket_bytes = static_cast<std::int64_t>(host.partition().tier().bytes()),
                  .lag_messages = host.partition().messages_from(next_upload_of(host)),
                  .lag_ms = {}};
  if (!host.serves()) return figures;
  const auto at = tiered_.find(host.id());
  const bool waits = figures.lag_messages > 0 && at != tiered_.end() && at->second;
  figures.lag_ms = waits ? at->second->backlog.waited_us(shard_.clock().monotonic_us()) / 1000 : 0;
  return figures;
}

void Tiers::count(TierMetrics& metrics) const {
  metrics.is_shown = shard_.options().tier.store != nullptr || !tiered_.empty();
  metrics.cache_bytes = shard_.downloads().bytes();
  for (const auto& [log_id, lead] : tiered_) {
    const PartitionHost* host = shard_.host(log_id);
    if (host == nullptr || !host->serves()) continue;
    const Figures figures = figures_of(*host);
    metrics.local_bytes += host->replica()->size_bytes();
    metrics.bucket_bytes += static_cast<std::uint64_t>(figures.bucket_bytes);
    metrics.lag_messages += static_cast<std::uint64_t>(figures.lag_messages);
    metrics.lag_ms = std::max(metrics.lag_ms, figures.lag_ms.value_or(0));
  }
}

}  // namespace kontiki::broker
