# Which command runs which test, and how tests share the machine.
#
# label first  `make test` runs it; tests/first.txt lists these tests
# label slow   only `make release-check` runs it
# neither      `make test-all` and CI run it

# Fills <out> with the lines of a list of tests in tests/. Each line begins with the name of a test.
function(kontiki_test_list out name)
  set(file ${PROJECT_SOURCE_DIR}/tests/${name})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  file(STRINGS ${file} lines REGEX "^[a-z]")
  foreach(line IN LISTS lines)
    string(REGEX MATCH "^[^ ]+" test "${line}")
    if(NOT TEST ${test})
      message(FATAL_ERROR "tests/${name} names ${test}, which is no test. Correct or remove that line.")
    endif()
  endforeach()
  set(${out} ${lines} PARENT_SCOPE)
endfunction()

# The Makefile gives CTest five places for each core. A script that mostly waits takes one.
function(kontiki_share_cores)
  get_property(tests DIRECTORY PROPERTY TESTS)
  foreach(test IN LISTS tests)
    if(test MATCHES "^(unit_|sim_|fuzz_|explore|bench_smoke|sanitized_|console_)")
      set_tests_properties(${test} PROPERTIES PROCESSORS 5)
    elseif(test MATCHES "^(crossings|clients|packaging)_")
      set_tests_properties(${test} PROPERTIES PROCESSORS 3)
    endif()
  endforeach()
endfunction()

# Gives the labels, and makes the targets kontiki_first_programs and kontiki_other_programs.
function(kontiki_test_sets)
  kontiki_share_cores()
  if(NOT TARGET kontiki_support OR KONTIKI_SANITIZE)
    return()
  endif()

  kontiki_test_list(first first.txt)
  set_property(TEST ${first} APPEND PROPERTY LABELS first)
  set(scripts ${PROJECT_SOURCE_DIR}/tests/process/_cluster.py)
  set(programs kontiki_sim_main)
  foreach(test IN LISTS first)
    if(test MATCHES "^unit_(.*)")
      list(APPEND programs test_${CMAKE_MATCH_1})
    elseif(test MATCHES "^process_(.*)")
      kontiki_process_script(script ${CMAKE_MATCH_1})
      list(APPEND scripts ${script})
    endif()
  endforeach()
  kontiki_script_programs(first ${scripts})
  add_dependencies(kontiki_first_programs ${programs})

  add_custom_target(kontiki_other_programs)
  foreach(label process crossings console packaging clients)
    add_dependencies(kontiki_other_programs kontiki_tests kontiki_${label}_programs)
  endforeach()

  get_property(slow DIRECTORY PROPERTY TESTS)
  list(FILTER slow INCLUDE REGEX "^(sim_seed_|explore|bench_smoke|chaos_)")
  list(REMOVE_ITEM slow chaos_power ${first})
  set_property(TEST ${slow} APPEND PROPERTY LABELS slow)

  kontiki_test_list(long long.txt)
  foreach(line IN LISTS long)
    string(REGEX MATCH "^([^ ]+) +([0-9]+) +([0-9]+)$" matched "${line}")
    if(NOT matched)
      message(FATAL_ERROR "tests/long.txt has the line '${line}'. Write a test, its seconds and its places.")
    endif()
    set_tests_properties(${CMAKE_MATCH_1} PROPERTIES COST ${CMAKE_MATCH_2} PROCESSORS ${CMAKE_MATCH_3})
  endforeach()
endfunction()
