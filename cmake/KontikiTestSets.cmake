# Which command runs which test, and how tests share the machine.
#
# label first  `make test` runs it; tests/first.txt lists these tests
# label long   `make release-check ONLY=long` runs it; tests/long.txt lists these tests
# label slow   another part of `make release-check` runs it
# none of them `make test-all` and CI run it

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

# Adds to <target> the programs of those of the tests that are a program of ours.
function(kontiki_test_programs_of target)
  foreach(test IN LISTS ARGN)
    get_property(program GLOBAL PROPERTY kontiki_target_of_${test})
    if(program)
      add_dependencies(${target} ${program})
    endif()
  endforeach()
endfunction()

# Gives the labels, and makes the targets kontiki_<set>_programs for the sets first, script, unit and long.
function(kontiki_test_sets)
  kontiki_share_cores()
  if(NOT TARGET kontiki_support OR KONTIKI_SANITIZE)
    return()
  endif()

  kontiki_test_list(first first.txt)
  set_property(TEST ${first} APPEND PROPERTY LABELS first)
  set(scripts ${PROJECT_SOURCE_DIR}/tests/process/_cluster.py)
  foreach(test IN LISTS first)
    if(test MATCHES "^process_(.*)")
      kontiki_process_script(script ${CMAKE_MATCH_1})
      list(APPEND scripts ${script})
    endif()
  endforeach()
  kontiki_script_programs(first ${scripts})
  kontiki_test_programs_of(kontiki_first_programs ${first})

  add_custom_target(kontiki_script_programs)
  foreach(label process crossings console packaging clients chaos)
    add_dependencies(kontiki_script_programs kontiki_${label}_programs)
  endforeach()

  kontiki_test_list(long long.txt)
  set_property(TEST ${long} APPEND PROPERTY LABELS long)
  add_custom_target(kontiki_long_programs)
  add_dependencies(kontiki_long_programs kontiki_script_programs)
  kontiki_test_programs_of(kontiki_long_programs ${long})

  get_property(tests DIRECTORY PROPERTY TESTS)
  set(slow ${tests})
  list(FILTER slow INCLUDE REGEX "^(explore|bench_smoke|chaos_)")
  list(REMOVE_ITEM slow chaos_power)
  set_property(TEST ${slow} APPEND PROPERTY LABELS slow)

  list(REMOVE_ITEM tests ${long} ${slow})
  add_custom_target(kontiki_unit_programs)
  kontiki_test_programs_of(kontiki_unit_programs ${tests})

  kontiki_test_list(places places.txt)
  foreach(line IN LISTS places)
    string(REGEX MATCH "^([^ ]+) +([0-9]+) +([0-9]+)$" matched "${line}")
    if(NOT matched)
      message(FATAL_ERROR "tests/places.txt has the line '${line}'. Write a test, its seconds and its places.")
    endif()
    set_tests_properties(${CMAKE_MATCH_1} PROPERTIES COST ${CMAKE_MATCH_2} PROCESSORS ${CMAKE_MATCH_3})
  endforeach()
endfunction()
