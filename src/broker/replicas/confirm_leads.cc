#include "broker/replicas/confirm_leads.h"

#include "broker/replicas/replicas.h"
#include "broker/shard/shard_context.h"

#include <memory>
#include <utility>

namespace kontiki::broker {
namespace {

// Used on the caller's shard only. Other shards carry it along.
struct LeadsRun {
  std::vector<bool> leads;
  std::size_t open = 0;
  LeadsConfirmed done;
};

}  // namespace

void confirm_leads(ShardContext& home, const std::vector<LogId>& partitions, LeadsConfirmed done) {
  if (partitions.empty()) return done({});
  auto run = std::make_shared<LeadsRun>(
      LeadsRun{std::vector<bool>(partitions.size()), partitions.size(), std::move(done)});
  for (std::size_t i = 0; i < partitions.size(); ++i)
    home.post_to_shard(home.shard_of(partitions[i]),
                       [run, i, id = partitions[i], from = home.number()](ShardContext& at) mutable {
                         auto tell = [&at, carried = std::move(run), i, from](bool leads) mutable {
                           at.post_to_shard(from, [all = std::move(carried), i, leads](ShardContext&) {
                             all->leads[i] = leads;
                             if (--all->open == 0) all->done(all->leads);
                           });
                         };
                         const ReplicaHost* host = at.is_stopped() ? nullptr : at.replicas().replica(id);
                         if (host == nullptr || !host->serves()) return tell(false);
                         host->replica()->confirm_lead(std::move(tell));
                       });
}

}  // namespace kontiki::broker
