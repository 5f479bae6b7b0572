if(CMAKE_VERSION VERSION_LESS 4.4)
  message(FATAL_ERROR "Kontiki needs CMake 4.4, and this is ${CMAKE_VERSION}. Run `make release`, which gets it or says how.")
endif()
cmake_minimum_required(VERSION 4.4)
project(kontiki LANGUAGES CXX)

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
include(KontikiCompiler)      # language level, warnings, sanitizers, linker
include(KontikiDependencies)  # the Debian packages as targets
include(KontikiProfile)       # profile-guided optimisation
include(KontikiBatch)         # files that are compiled together
include(KontikiModule)        # kontiki_module, kontiki_test, ...
include(KontikiTestSets)      # which command runs which test
include(KontikiCommit)        # kontiki_commit
include(KontikiConsole)       # kontiki_console
include(KontikiBench)         # the load generator and the micro-benchmarks

# One library per folder of src/, from the bottom up. What a module may include of the others, and so is linked to,
# stands in tools/layers.txt; here are the external libraries only.
kontiki_module(base LIBS fmt isal)
kontiki_module(model)
kontiki_module(env)
kontiki_module(calendar LIBS cctz)
kontiki_module(raft)
kontiki_module(storage LIBS xxhash)
kontiki_module(kafka LIBS zlib zstd lz4 snappy COLD cold_codecs.cc)
kontiki_module(sasl LIBS openssl json)
kontiki_module(schema LIBS json protobuf re2 COLD *.cc)
kontiki_module(share)
kontiki_module(partition)
kontiki_module(group)
kontiki_module(transaction)
kontiki_module(metadata COLD *.cc
  HOT security/acls.cc security/address_range.cc cluster.cc settings/group_configs.cc names.cc partition_index.cc
    settings/queue_configs.cc settings/queue_rule_table.cc security/quotas.cc settings/topic_configs.cc
    settings/group_config_table.cc)
kontiki_module(multiraft)
kontiki_module(broker LIBS spdlog xxhash re2 json
  COLD api/mirrors/mirrors.cc api/mirrors/copy_topics.cc api/mirrors/copy_jobs.cc admin/*.cc api/brokers/*.cc api/groups/*.cc
    api/security/*.cc api/topics/*.cc api/dispatch.cc api/audit_*.cc api/alter_*.cc api/delete_*.cc api/*describe*.cc
    api/list_*.cc api/redrive*.cc api/permit_admin.cc api/permit_groups.cc api/schemas/*.cc api/*_schedule*.cc
    api/cancel_delayed.cc api/carry_facts.cc api/jobs_by_id.cc api/open_letters.cc api/set_unfinished.cc api/permit_mirrors.cc
    api/permit_schemas.cc cluster/controller_members.cc cluster/placement/elections.cc cluster/health/finding_reporter.cc
    cluster/folder_age.cc cluster/placement/healer.cc cluster/health/health.cc cluster/identity.cc
    cluster/health/joint_advice.cc cluster/level_keeper.cc cluster/placement/metadata_members.cc cluster/quorum_call.cc
    cluster/placement/reassigner.cc cluster/links/roll_call.cc cluster/health/stranded_logs.cc cluster/health/zone_risks.cc
  HOT api/topics/metadata.cc)
kontiki_module(recovery COLD *.cc)
kontiki_module(http LIBS spdlog prometheus)
kontiki_module(posix LIBS spdlog asio openssl curl uring)
kontiki_module(cli LIBS cli11 fmt COLD *.cc)
kontiki_module(records LIBS json)
kontiki_module(bucket LIBS json pugixml COLD *.cc)
kontiki_module(coro)
kontiki_module(kafka_client COLD *.cc
  HOT client.cc link.cc produce/producer.cc topic_mark.cc jobs/queue_counts.cc taking/jobs.cc taking/jobs_by_request.cc
    taking/joined_calls.cc taking/lost_takes.cc taking/receipt.cc taking/riding_verdicts.cc taking/settle.cc taking/taken.cc
    taking/front_takes.cc taking/take_turns.cc taking/job_watch.cc jobs/job_batch_fields.cc produce/outgoing_batch.cc steps/delivery.cc steps/held_steps.cc steps/step_json.cc)
kontiki_module(local_client COLD *.cc)
kontiki_module(mirror LIBS re2 xxhash zlib COLD *.cc)
kontiki_module(gateway LIBS json zlib pugixml COLD *.cc
  HOT gateway.cc calls/access.cc calls/body.cc calls/call.cc calls/json_spans.cc calls/json_text.cc calls/names.cc
    calls/routes.cc cluster/applied_topics.cc cluster/clients.cc messages/add_jobs.cc
    messages/job_json.cc messages/job_to_add.cc messages/step_routes.cc messages/call_route.cc
    messages/produce.cc messages/queue.cc messages/screening.cc messages/v2_records.cc messages/verdicts.cc
    sqs/actions.cc sqs/form.cc sqs/front.cc sqs/message.cc sqs/message_calls.cc sqs/queue.cc sqs/request.cc
    sqs/shapes.cc sqs/signature.cc sqs/xml.cc)
kontiki_module(toolkit LIBS rdkafka json COLD *.cc HOT line_reader.cc record_format.cc)
kontiki_module(backup LIBS json zstd COLD *.cc)
kontiki_module(commands LIBS cli11 rdkafka json re2
  COLD *.cc HOT records/message_writer.cc
    messages/produce_command.cc sending/batch_buffer.cc sending/key_router.cc sending/library_sender.cc sending/own_sender.cc
    sending/sender.cc)
kontiki_module(server LIBS spdlog cli11 yaml json COLD *.cc)
kontiki_module(main LIBS cli11 EXECUTABLE kontiki)
kontiki_commit(kontiki)
kontiki_profile_program(kontiki)
kontiki_console(kontiki_gateway)
if(KONTIKI_SANITIZE AND NOT KONTIKI_FUZZ)
  # No simulation runs these, so optimising them would take longer than their tests.
  foreach(module http posix records coro lib_json)
    target_compile_options(kontiki_${module} PRIVATE -O0)
  endforeach()
endif()

# Clients of a cluster that show or test it; see kontiki_program.
kontiki_program(kontiki_demo tools/demo)
kontiki_program(kontiki_verifier tests/process)
kontiki_program(kontiki_client_librdkafka tests/clients/librdkafka LIBS rdkafka++)
kontiki_load_generator(kontiki_bench bench/load LIBS cli11 json openssl)
kontiki_micro_benchmarks(kontiki_micro bench/micro)

# The programs that tests with real processes may run beside the broker.
set(kontiki_test_programs kontiki_demo kontiki_verifier kontiki_client_librdkafka kontiki_bench)

enable_testing()
kontiki_add_tests()
kontiki_bench_tests()
kontiki_test_sets()

# The programs that the tests with real processes need of the release build.
add_custom_target(kontiki_programs)
foreach(program kontiki ${kontiki_test_programs})
  if(TARGET ${program})
    add_dependencies(kontiki_programs ${program})
  endif()
endforeach()
