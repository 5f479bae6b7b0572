# The programs of bench/: what they are made of depends on which libraries are installed.

# kontiki_load_generator(<target> <folder> LIBS <external libs...>)
# An executable of folder/*.cc.
function(kontiki_load_generator target folder)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "LIBS")
  list(TRANSFORM arg_LIBS PREPEND kontiki_lib_)
  file(GLOB sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${folder}/*.cc)
  if(NOT sources OR NOT TARGET kontiki_commands)
    return()
  endif()
  # Drivers and limits have helpers of the same names.
  set(alone ${sources})
  list(FILTER alone INCLUDE REGEX "/(driver|limits)_[^/]*$")
  list(REMOVE_ITEM sources ${alone})
  kontiki_batches(sources ${target} ${sources})
  add_executable(${target} ${sources} ${alone})
  target_compile_options(${target} PRIVATE -O2)  # it must not be the limit of a load
  kontiki_link(${target} PRIVATE kontiki_flags kontiki_commands ${arg_LIBS} kontiki_lib_jemalloc)
endfunction()

# kontiki_micro_benchmarks(<target> <folder>): an executable of folder/*.cc, left out without Google Benchmark
# (setup.sh test).
function(kontiki_micro_benchmarks target folder)
  file(GLOB sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${folder}/*.cc)
  find_package(benchmark QUIET)
  if(NOT sources OR NOT benchmark_FOUND OR KONTIKI_FUZZ)
    return()
  endif()
  kontiki_batches(sources ${target} ${sources})
  add_executable(${target} ${sources})
  kontiki_link(${target} PRIVATE kontiki_flags kontiki_kafka kontiki_partition kontiki_raft kontiki_storage kontiki_posix
    benchmark::benchmark_main)
endfunction()

# The tests of the benchmarks: the parts that are arithmetic, and one run of everything at tiny counts.
function(kontiki_bench_tests)
  if(NOT GTest_FOUND OR KONTIKI_FUZZ)
    return()
  endif()
  kontiki_test(load)
  target_include_directories(test_load PRIVATE ${PROJECT_SOURCE_DIR}/bench)
  if(NOT TARGET kontiki_bench OR KONTIKI_SANITIZE)
    return()
  endif()
  kontiki_add_test(bench_pages python3 -B ${PROJECT_SOURCE_DIR}/bench/pages_test.py)
  set_tests_properties(bench_pages PROPERTIES LABELS bench TIMEOUT 60)
  # As in `make bench`, this is Debian's own Python, which has the Kafka client.
  kontiki_add_test(bench_smoke /usr/bin/python3 -B ${PROJECT_SOURCE_DIR}/bench/smoke_test.py)
  set_tests_properties(bench_smoke PROPERTIES LABELS bench TIMEOUT 1800 COST 100
    ENVIRONMENT "KONTIKI=$<TARGET_FILE:kontiki>;KONTIKI_TEST_BENCH=$<TARGET_FILE:kontiki_bench>")
endfunction()
