// Run: one whole run of the simulator: a cluster, its clients, faults, healing, and judgement. Built from a
// Plan; the same plan gives the same run, event for event.
//
//   set up      brokers start, the plan's topics are created
//   promise     in some runs one broker or link is sick for a while, and the partitions must serve
//   safety      clients work, faults strike, onlookers check
//   heal        every fault ends, clients finish what they began: within kLivenessUs everything must work
//   audit       every replica's log is read and compared with all that was seen and acknowledged
//   mistakes    in some runs a broker misses a deletion and leads, and then leads with a wrong clock or flag
//   full disks  in some runs a backlog fills disks of a fixed size, and working it off must free them
//   after that  every node loses power at once, and the audit is repeated
#pragma once

#include "sim/check/job_limits.h"
#include "sim/check/watch.h"
#include "sim/clients/admin.h"
#include "sim/clients/consumer.h"
#include "sim/clients/deleter.h"
#include "sim/clients/flow_runner.h"
#include "sim/clients/group_member.h"
#include "sim/clients/job_adder.h"
#include "sim/clients/job_steward.h"
#include "sim/clients/pipeline_runner.h"
#include "sim/clients/producer.h"
#include "sim/clients/queue_operator.h"
#include "sim/clients/share_member.h"
#include "sim/clients/transactor.h"
#include "sim/clients/unique_sender.h"
#include "sim/cluster/broker_cluster.h"
#include "sim/cluster/process_exit.h"
#include "sim/run/faults.h"
#include "sim/run/lasting_fault.h"
#include "sim/run/observer.h"
#include "sim/run/plan.h"
#include "sim/run/trace.h"
#include "sim/sim_bucket.h"

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace kontiki::sim {

class RetentionLoad;
class ScheduleLoad;
class SchemaLoad;

struct Summary {
  std::int64_t virtual_us = 0;
  std::uint64_t events = 0;
  std::uint64_t trace = 0;         // digest of the whole run
  std::uint64_t acknowledged = 0;  // records
  std::uint64_t consumed = 0;
  std::uint64_t from_followers = 0;  // of these
  std::uint64_t batches = 0;         // distinct ones in the ledger
  std::uint64_t topic_changes = 0;
  std::uint64_t commits = 0;    // of offsets, acknowledged
  std::uint64_t deletions = 0;  // of records, answered
  std::uint64_t transactions = 0;
  std::uint64_t shared = 0;      // deliveries to members of share groups
  std::uint64_t queue_cuts = 0;  // of logs that share groups read
  std::uint64_t dead_letters = 0;
  std::uint64_t delayed = 0;
  std::uint64_t cancelled = 0;
  std::uint64_t redriven = 0;
  // These jobs with steps have come to their end.
  std::uint64_t parents = 0;
  std::uint64_t compacted = 0;  // records that compaction took, of those acknowledged, on each replica
  std::uint64_t loads = 0;      // of what was not in memory, for a reader
  std::uint64_t exits = 0;      // brokers that ended themselves
  std::array<std::uint64_t, kFaultKinds> faults{};
  std::string exemptions = {};
};

class Run {
 public:
  static constexpr std::int64_t kLivenessUs = 60'000'000;

  Run(Plan plan, bool print_trace);
  ~Run();

  // True if nothing is wrong; else see violation() and trace().
  bool execute();
  const std::optional<Violation>& violation() const { return watch_.verdicts.first(); }
  const Trace& trace() const { return trace_; }
  const Plan& plan() const { return plan_; }
  Summary summary() const;

 private:
  static constexpr const char* kDelayTopic = "later";
  static constexpr const char* kQueueTopic = "queue";
  static constexpr std::int32_t kQueuePartitions = 2;
  static constexpr const char* kJobsTopic = "jobs";
  static constexpr std::int32_t kJobsPartitions = 3;  // the last one is added during the run

  static constexpr const char* kUniqueTopic = "unique";
  static constexpr const char* kLimitedTopic = "limited";  // and its group

  static std::vector<std::string> client_hosts(const Plan& plan);
  std::vector<env::Address> bootstrap() const;
  bool set_up();
  bool create_topic(const TopicPlan& topic);
  bool set_up_shares();
  bool set_up_moves();
  bool set_up_jobs();
  bool set_up_share_group(const std::string& group, bool backs_off);
  std::vector<std::string> share_groups() const;
  bool create_queue(const std::string& name, std::int32_t partitions, metadata::Configs configs,
                    std::vector<std::string> groups);
  void begin_jobs(Prng& prng, SimNode& host);
  bool set_up_queue();
  void begin_queue(Prng& prng, SimNode& host);
  void add_jobs_partition(std::int64_t delay_us);
  std::string what_is_not_finished(const Observer::Partition& group, const broker::PartitionHost& host) const;
  void audit_queues();
  // run_unique.cc
  bool set_up_unique_queue(const std::string& letters_topic);
  bool set_up_adding();
  void audit_adding(const WholeLogs::Partition& whole);
  void begin_unique_senders(Prng& prng, SimNode& host);
  // run_flows.cc
  bool set_up_flows();
  // run_pipelines.cc
  bool set_up_pipelines();
  // No clock jumps, drifts, or begins ahead.
  bool has_true_clocks() const;
  // run_schedules.cc
  bool begin_schedules();
  void sample_schedules();
  bool end_schedules();
  void audit_schedules();
  // run_retention.cc
  bool begin_retention();
  void begin_retained_writes();
  void sample_retention();
  bool write_retained(std::int64_t duration_us);
  bool set_retention(std::optional<std::int64_t> retention_ms);
  bool lead_and_read(std::size_t node);
  bool delete_without(std::size_t away);
  bool lead_with_a_mistake(std::size_t node);
  bool end_retention();
  bool make_retention_mistakes();
  // The run is stuck unless the text becomes empty within twice kLivenessUs.
  bool await(const char* checker, const std::function<std::string()>& what_is_due);
  // run_schemas.cc
  void begin_schemas();
  void audit_schemas();
  // run_limits.cc
  bool set_up_limited_queue(const std::string& letters_topic);
  void begin_limited_queue();
  void heal_limited_queue();
  void order_limited_queue(std::size_t asked);
  void raise_rates(std::int64_t delay_us, std::size_t asked);
  // run_steering.cc
  bool set_up_steering();
  void audit_steering(const PartitionKey& key, const WholeLogs::Partition& whole);
  // lasting_fault.cc
  bool serve_through_a_lasting_fault();
  // run_healing.cc
  bool set_heal_after(std::int64_t ms);
  void check_replication();
  std::string what_is_not_healed();
  bool come_to_rest();
  // run_health.cc
  bool audit_health();
  bool audit_health_without_a_broker();
  // run_scatter.cc
  bool scatter_waiting_jobs();
  bool let_jobs_wait(const std::string& group);
  // The newest producer writes to the topic, and its group lets only one job of so many wait.
  bool shrink_and_purge(const std::string& topic, std::int64_t waits_every,
                        std::int64_t limit_us = kLivenessUs);
  std::string what_takes_too_much_room(const Observer::Partition& group, std::int64_t waits_every);
  // run_full_disks.cc
  bool fill_disks_and_work_them_off();
  void leave_free(std::size_t node, std::uint64_t bytes);
  std::size_t full_disks();
  bool create_topic(metadata::CreateTopic create, std::int32_t partitions, std::size_t replication);
  void begin_delays(Prng& prng, SimNode& host);
  static std::string what_is_not_moved(const broker::PartitionHost& host);
  std::vector<std::vector<Slice>> logs_of(const std::string& topic);  // by partition
  void audit_moves();
  bool submit(const metadata::CommandBody& command, const std::string& what);
  void begin_clients();
  bool put_old_copy_back();
  void begin_share_members(Prng& prng, std::vector<SimNode*>::iterator host);
  bool settle();
  bool await_scrubs();  // run_scrub.cc
  bool audit();
  bool audit(const Observer::Partition& group);
  bool audit_metadata();
  bool fall_and_rise();
  std::string what_is_missing();
  std::string what_is_missing_in_metadata();
  std::string what_is_missing(const Observer::Partition& group);
  std::string describe(const Observer::Partition& group);
  std::string describe(const share::Window& window, Offset end) const;
  Observer::Partition metadata_group() const;
  // Lets the world go on until `done`, at most for `timeout_us`; false then, or when something is broken.
  bool run_until(const std::function<bool()>& done, std::int64_t timeout_us);
  bool run_for(std::int64_t duration_us);
  void observe();
  const TopicPlan* topic_plan(const Uuid& id) const;

  const Plan plan_;
  const FatalThrows fatal_throws_;
  Simulation sim_;
  Trace trace_;
  Watch watch_;
  std::vector<SimNode*> client_nodes_;
  SimBucket bucket_;
  BrokerCluster cluster_;
  Observer observer_;
  Faults faults_;
  std::unique_ptr<LastingFault> lasting_;    // null in most runs
  std::shared_ptr<ScheduleLoad> schedules_;  // null in half of the runs
  std::shared_ptr<SchemaLoad> schemas_;      // only in half of the runs with schedules
  // It is null in two thirds of the runs.
  std::shared_ptr<RetentionLoad> retention_;
  std::vector<std::unique_ptr<Producer>> producers_;
  std::vector<std::unique_ptr<Consumer>> consumers_;
  std::vector<std::unique_ptr<Admin>> admins_;
  std::vector<std::unique_ptr<GroupMember>> members_;
  std::vector<std::unique_ptr<Deleter>> deleters_;
  std::vector<std::unique_ptr<Transactor>> transactors_;
  std::vector<std::unique_ptr<ShareMember>> share_members_;
  std::vector<std::unique_ptr<QueueOperator>> operators_;
  std::unique_ptr<JobSteward> steward_;  // null in many runs
  std::unique_ptr<JobAdder> adder_;      // likewise
  // It is null in many runs.
  std::unique_ptr<FlowRunner> flow_runner_;
  // It is null in many runs.
  std::unique_ptr<PipelineRunner> pipelines_;
  std::vector<std::unique_ptr<UniqueSender>> unique_senders_;
  std::optional<LimitedRun> limited_;        // in runs with share groups
  std::map<Uuid, std::size_t> topic_plans_;  // by the id that the topic was given
  std::int64_t next_sample_us_ = 0;
  std::uint64_t samples_ = 0;
  int audits_ = 0;
};

}  // namespace kontiki::sim
