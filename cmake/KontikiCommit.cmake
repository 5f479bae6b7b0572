# The commit and its date in a program's version, in a source file of its own: after a commit, only that one is compiled.
#
# This file is included by CMakeLists.txt, and is the script that writes the source file at each build.

# kontiki_commit(<target>): adds the definition of src/main/commit.h to the target.
function(kontiki_commit target)
  set(file ${CMAKE_BINARY_DIR}/commit.cc)
  add_custom_target(${target}_commit BYPRODUCTS ${file} COMMENT "Reading the commit"
    COMMAND ${CMAKE_COMMAND} -D FILE=${file} -D SOURCE=${PROJECT_SOURCE_DIR} -P ${CMAKE_CURRENT_FUNCTION_LIST_FILE})
  target_sources(${target} PRIVATE ${file})
  add_dependencies(${target} ${target}_commit)
endfunction()

if(NOT CMAKE_SCRIPT_MODE_FILE)
  return()
endif()

# Runs git; the output and the exit code, or an error text where there is no git, come back in `answer` and `code`.
macro(run_git)
  execute_process(COMMAND git -C ${SOURCE} ${ARGN} OUTPUT_VARIABLE answer RESULT_VARIABLE code ERROR_QUIET
    OUTPUT_STRIP_TRAILING_WHITESPACE)
endmacro()

set(commit "")
run_git(rev-parse --show-prefix)
if(code EQUAL 0 AND answer STREQUAL "")  # else this is a copy without history, maybe in somebody else's repository
  run_git(log -1 --abbrev=10 "--format=commit %h, %cs")
  if(code EQUAL 0)
    set(commit "${answer}")
    run_git(diff --quiet HEAD -- src cmake CMakeLists.txt)
    if(code EQUAL 1)
      string(APPEND commit ", with changes")
    endif()
  endif()
endif()
# Is left alone if it has this content.
file(CONFIGURE OUTPUT ${FILE} @ONLY CONTENT [[#include "main/commit.h"

const char* const kontiki::kCommit = "@commit@";
]])
