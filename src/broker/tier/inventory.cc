#include "broker/tier/inventory.h"

#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "broker/tier/upload.h"
#include "metadata/tiering.h"
#include "model/era.h"
#include "model/object_bytes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace kontiki::broker {
namespace {

using SizesByName = std::unordered_map<std::string_view, std::uint64_t>;

// After a recovery without the metadata, a partition has rows although its topic is not tiered.
bool has_lost_its_tiering(PartitionHost& host) {
  const auto ref = host.shard().cluster().partition(host.id());
  return ref && !metadata::is_tiered(ref->topic->configs);
}

std::string bucket_address_of(const ShardContext& shard) {
  const env::ObjectStore* store = shard.options().tier.store;
  return store == nullptr ? "s3://NAME/PREFIX/" : store->address();
}

// Takes the objects of the rows out of `unknown`. A hole between two rows is a loss, too.
void compare_rows(const PartitionHost& host, Offset below, SizesByName& unknown, Inventory& into) {
  const partition::Tier& tier = host.partition().tier();
  const auto lacks = [&into](Offset from, Offset end) {
    if (from >= end) return;
    if (into.missing.empty() || into.missing.back().end < from) into.missing.push_back({from, end});
    into.missing.back().end = end;
  };
  for (std::size_t number = 0; number < tier.rows().size(); ++number) {
    const partition::ObjectRow& row = tier.rows()[number];
    const auto object = unknown.extract(row.name.text());
    if (row.name.first >= below) continue;
    if (number > 0) lacks(tier.end_of(number - 1), row.name.first);
    into.has_newest_row = !object.empty() && object.mapped() == row.bytes;
    into.has_any_row = into.has_any_row || into.has_newest_row;
    if (!into.has_newest_row) lacks(row.name.first, tier.end_of(number));
  }
  if (!tier.rows().empty() && !has_expired_behind_objects(host)) lacks(tier.end(), next_upload_of(host));
}

// Any other object without a row is an orphan, whose records the log has. The result is the end of the range of offsets
// in which the log has no message and the object ends.
std::optional<Offset> end_of_lack_around(const PartitionHost& host, const ObjectName& name) {
  const partition::Partition& state = host.partition();
  if (host.is_copy()) return std::nullopt;
  if (name.end > state.high_watermark()) return share::kOffsetMax;
  if (name.end <= host.log_start() && name.id < first_object_id_of_era(host.replica()->term()))
    return host.log_start();
  for (const OffsetGap& gap : state.gaps().all())
    if (gap.from < name.end && name.end < gap.to) return gap.to;
  return std::nullopt;
}

}  // namespace

Inventory Inventory::of(const PartitionHost& host, const std::string& folder,
                        std::span<const env::ListedObject> listed, Offset listed_below) {
  Inventory inventory;
  inventory.listed_objects = listed.size();
  SizesByName unknown;
  for (const env::ListedObject& object : listed)
    if (object.name.starts_with(folder))
      unknown.emplace(std::string_view(object.name).substr(folder.size()), object.bytes);
  compare_rows(host, listed_below, unknown, inventory);
  std::map<Offset, LeftOut> by_lack;
  for (const auto& [text, bytes] : unknown) {
    const auto name = ObjectName::parse(text);
    if (!name) continue;
    const bool is_deleted = name->end <= host.partition().deleted_below();
    inventory.has_deleted = inventory.has_deleted || is_deleted;
    const auto lack = is_deleted || !may_have_batches(bytes) ? std::nullopt : end_of_lack_around(host, *name);
    if (!lack) continue;
    LeftOut& run = by_lack.try_emplace(*lack, LeftOut{0, name->end, name->end}).first->second;
    run = {run.objects + 1, std::min(run.first_end, name->end), std::max(run.last_end, name->end),
           std::max(run.newest_ms, name->newest_ms)};
  }
  for (auto& [lack, run] : by_lack) {
    const auto ends_within = [first = run.first_end, last = run.last_end](const partition::ObjectRow& row) {
      return first <= row.name.end && row.name.end <= last;
    };
    // The objects of a copy end behind its gap, which this log does not reach before the next inventory.
    run.is_apart = lack == share::kOffsetMax
                       ? run.first_end - host.partition().high_watermark() > kSkippedOffsets / 2
                       : std::ranges::none_of(host.partition().tier().rows(), ends_within);
    inventory.left_out.push_back(run);
  }
  return inventory;
}

const Inventory::Missing* Inventory::first_missing(Offset start) const {
  const auto first = std::ranges::upper_bound(missing, start, {}, &Missing::end);
  return first == missing.end() ? nullptr : &*first;
}

bool Inventory::allows_uploads(Offset start, bool is_doubted) const {
  return is_doubted ? has_newest_row : has_any_row || first_missing(start) == nullptr;
}

std::optional<Finding> Inventory::finding_of_missing(PartitionHost& host, const std::string& folder) const {
  const Offset start = host.partition().deleted_below();
  const Missing* first = first_missing(start);
  const auto ref = host.shard().cluster().partition(host.id());
  if (first == nullptr || !ref) return std::nullopt;
  const bool is_adopted = has_lost_its_tiering(host);
  const Offset from = std::max(first->from, start);
  const Offset end = is_adopted ? std::min(first->end, host.partition_log().local_start()) : first->end;
  if (from >= end) return std::nullopt;
  const std::string address = bucket_address_of(host.shard());
  std::string advice =
      is_adopted
          ? fmt::format(
                "The topic was tiered before `kontiki recover` lost its settings. `kontiki restore --bucket {}` "
                "brings its uploaded messages back under its old name.",
                address)
          : "Put the objects back, for example from the bucket's versions.";
  if (!is_adopted && !has_any_row)
    advice += " The bucket has no object of this partition, so its uploads wait: check --bucket-endpoint.";
  return Finding{
      FindingKind::kMissingObject, kNoNode, host.id(),
      fmt::format("the bucket lacks the offsets {} to {}{} in {}{}", from.value, end.value - 1,
                  first == &missing.back() ? "" : ", and later ones,", address, folder),
      fmt::format(
          "Consumers wait there. {} If they are not needed here, give up all older messages of the partition: "
          "`kontiki topic trim {} -p {} --before-offset {}`.",
          advice, ref->topic->name, ref->partition, end.value)};
}

std::optional<Finding> Inventory::finding_of_left_out(PartitionHost& host, const std::string& folder) const {
  const auto run =
      std::ranges::upper_bound(left_out, host.partition().deleted_below(), {}, &LeftOut::last_end);
  const auto ref = host.shard().cluster().partition(host.id());
  if (run == left_out.end() || !ref) return std::nullopt;
  const std::string address = bucket_address_of(host.shard());
  // For a copy that is only tried out, these are the objects of its running original.
  const bool may_be_deleted = run->is_apart && !host.shard().options().accept_old_copy;
  return Finding{
      FindingKind::kLeftOutObjects, kNoNode, host.id(),
      fmt::format("the bucket has {} object{} with messages up to offset {} that the partition leaves out",
                  run->objects, run->objects == 1 ? "" : "s", run->last_end.value - 1),
      fmt::format(
          "It has gone back in time, or a copy of its data folder has uploaded them. `kontiki restore --bucket {} "
          "--topic {} --as NEW` brings them back. They stay until retention or a trim passes them.{}",
          address, ref->topic->name,
          may_be_deleted
              ? fmt::format(
                    " If no cluster needs them, delete the objects in {}{} whose second number is from "
                    "{} to {}.",
                    address, folder, run->first_end.value, run->last_end.value)
              : "")};
}

Stocktaking::Stocktaking(PartitionHost& host, const std::string& folder, std::function<void(Inventory)> take,
                         Done done)
    : Errand(host.shard(), std::move(done)) {
  list_folder(folder, "",
              [this, log_id = host.id(), term = host.replica()->term(), below = host.partition().tier().end(),
               folder, take = std::move(take)](std::span<const env::ListedObject> listed) {
                const PartitionHost* leader = leader_in(log_id, term);
                if (leader != nullptr) take(Inventory::of(*leader, folder, listed, below));
                finish(leader != nullptr);
              });
}

}  // namespace kontiki::broker
