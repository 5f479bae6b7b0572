# Batches: reading headers takes most of the time in which a file is compiled, so several files are compiled as one.
#
# KONTIKI_BATCH  about how many files make a batch; 1 compiles each file by itself
# KONTIKI_EDITED_ALONE  compiles each file that you edit by itself, so that a change to one file is built in seconds. A
#   file is edited if CMake once found it changed against git's HEAD; the build directory remembers the newest eight.

set(KONTIKI_BATCH 80 CACHE STRING "about how many files are compiled together; 1: each by itself")
set(KONTIKI_EDITED_KEPT 8 CACHE STRING "how many edited files stay alone after their commit")
option(KONTIKI_EDITED_ALONE "compile each file by itself that differs from git's HEAD" OFF)

if(KONTIKI_EDITED_ALONE AND NOT KONTIKI_PROFILE)  # the counts of a profile belong to one set of batches
  execute_process(COMMAND git status --porcelain --no-renames --untracked-files=all -- *.cc
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE status ERROR_QUIET)
  string(REGEX MATCHALL "[^ \n]+\\.cc" changed "${status}")
  # Each file that stays alone makes a change of a common header dearer. Files with uncommitted changes all stay.
  set(edited "")
  list(APPEND edited ${changed} ${KONTIKI_EDITED})
  list(REMOVE_DUPLICATES edited)
  list(LENGTH changed kept)
  if(kept LESS KONTIKI_EDITED_KEPT)
    set(kept ${KONTIKI_EDITED_KEPT})
  endif()
  list(SUBLIST edited 0 ${kept} edited)
  set(KONTIKI_EDITED "${edited}" CACHE INTERNAL "files that are compiled by themselves")
else()
  unset(KONTIKI_EDITED CACHE)
endif()

# kontiki_batches(<out> <target> <sources...>): the files to compile for that target: those that stay alone, and generated
# ones that include the others. Whether a batch ends at a file depends on the file's name, not on how many came before:
# a new file changes the batch that it is in, and few others.
function(kontiki_batches out target)
  math(EXPR enough "${KONTIKI_BATCH} * 2 / 3")
  math(EXPR most "${KONTIKI_BATCH} * 4 / 3")
  math(EXPR few "${KONTIKI_BATCH} / 3 + 1")  # a smaller rest joins the last batch
  list(LENGTH ARGN left)
  set(number 0)
  set(count 0)
  foreach(source IN LISTS ARGN)
    file(RELATIVE_PATH name ${PROJECT_SOURCE_DIR} ${source})
    list(APPEND batch_${number} ${name})
    math(EXPR count "${count} + 1")
    string(MD5 hash "${name}")
    math(EXPR left "${left} - 1")
    if(left GREATER_EQUAL few AND (count GREATER_EQUAL most OR (count GREATER_EQUAL enough AND hash MATCHES "^[0-2]")))
      math(EXPR number "${number} + 1")
      set(count 0)
    endif()
  endforeach()

  set(files "")
  foreach(i RANGE ${number})
    list(GET batch_${i} 0 first)
    set(together ${batch_${i}})
    list(REMOVE_ITEM together ${KONTIKI_EDITED} "")
    set(alone ${batch_${i}})
    list(LENGTH together count)
    if(count GREATER 1)
      list(REMOVE_ITEM alone ${together})
      list(TRANSFORM together REPLACE "(.+)" "#include \"\\1\"\n")
      string(CONCAT text ${together})
      # Named after its first file, and with paths that are the same in every checkout, for ccache.
      set(file ${CMAKE_BINARY_DIR}/batches/${target}/${first})
      file(CONFIGURE OUTPUT ${file} CONTENT "${text}" @ONLY)
      set_source_files_properties(${file} PROPERTIES INCLUDE_DIRECTORIES ${PROJECT_SOURCE_DIR})
      list(APPEND files ${file})
    endif()
    list(TRANSFORM alone PREPEND ${PROJECT_SOURCE_DIR}/)
    list(APPEND files ${alone})
  endforeach()
  set(${out} ${files} PARENT_SCOPE)
endfunction()
