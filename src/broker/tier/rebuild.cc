#include "broker/tier/rebuild.h"

#include "base/log.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "broker/tier/sweep.h"
#include "broker/tier/upload.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

namespace kontiki::broker {

partition::ReplaceObjects rows_of_listing(std::span<const env::ListedObject> listed,
                                          const partition::Tier& old, Offset start, Offset end, Term term) {
  partition::ReplaceObjects replace;
  if (old.end() >= end) {
    replace.rows.assign(old.rows().begin(), old.rows().end());
    if (!replace.rows.empty()) replace.end = old.end();
    return replace;
  }
  // An earlier return to another copy may have used this era. Its objects skip records that this copy has.
  const ObjectId of_era = first_object_id_of_era(term);
  std::vector<ObjectName> names;
  std::map<std::pair<Offset, ObjectId>, std::uint64_t> sizes;
  const auto add = [&](const ObjectName& name, std::uint64_t bytes) {
    if (sizes.try_emplace({name.first, name.id}, bytes).second) names.push_back(name);
  };
  for (const partition::ObjectRow& row : old.rows()) add(row.name, row.bytes);
  for (const env::ListedObject& object : listed) {
    const auto path = ObjectPath::parse(object.name);
    if (!path || path->name.end <= start || path->name.id >= of_era) continue;
    add(path->name, object.bytes);
  }
  for (auto chain = chain_of(names, end); !chain.empty(); chain = chain_of(names, chain.front().first))
    for (auto name = chain.rbegin(); name != chain.rend(); ++name)
      replace.rows.push_back({*name, sizes.at({name->first, name->id})});
  std::ranges::reverse(replace.rows);
  if (!replace.rows.empty()) replace.end = std::min(replace.rows.back().name.end, end);
  return replace;
}

// Objects are needed only below the next upload, since every replica has the later records itself. That offset lies before the
// era's skip. The bucket may have later objects, but their records are no part of this log any more.
Rebuild::Rebuild(PartitionHost& host, const std::string& folder, Done done)
    : Errand(host.shard(), std::move(done)) {
  const Offset start = host.partition().deleted_below();
  const Offset end = next_upload_of(host);
  list_folder(
      folder, name_bound_at(folder, end),
      [this, log_id = host.id(), term = host.replica()->term(), folder, start,
       end](std::span<const env::ListedObject> listed) {
        const PartitionHost* leader = leader_in(log_id, term);
        if (leader == nullptr) return finish(false);
        const partition::ReplaceObjects replace =
            rows_of_listing(listed, leader->partition().tier(), start, end, term);
        if (replace.rows.size() > partition::Tier::kRowsMax)
          return fail(
              {fmt::format("{}{} has more objects than a partition can have", store().address(), folder)});
        log(LogLevel::kInfo, "{} has gone back in time. It goes on with {} objects of {}{}, and had {}.",
            leader->log_name(), replace.rows.size(), store().address(), folder,
            leader->partition().tier().rows().size());
        commit(log_id, term, replace);
      });
}

}  // namespace kontiki::broker
