# The two builds of `make tuned` (docs/develop/hacking.md). Both leave COLD files as they are.
#
# KONTIKI_PROFILE  generate: the broker counts its branches and calls; use: GCC optimises by those counts; empty: neither

set(KONTIKI_PROFILE "" CACHE STRING "generate or use (the presets training and tuned set it)")

# The warnings of the optimiser depend on the counts, which differ from run to run. The release build has checked the code.
if(KONTIKI_PROFILE STREQUAL "generate")
  set(kontiki_profile_flags -O2 -fprofile-generate -fprofile-update=atomic -Wno-error)
elseif(KONTIKI_PROFILE STREQUAL "use")
  # GCC would optimise for size all code that the training ran rarely or never.
  set(kontiki_profile_flags -O2 -fprofile-use -fprofile-correction -fprofile-partial-training
    --param=hot-bb-count-ws-permille=1000 -flto=auto -fno-plt -Wno-error)
  # The linker names its temporary files as inputs, so each make would link again for minutes.
  set(CMAKE_LINK_DEPENDS_USE_LINKER OFF)
elseif(KONTIKI_PROFILE)
  message(FATAL_ERROR "KONTIKI_PROFILE is '${KONTIKI_PROFILE}'. It must be generate, use or empty.")
endif()

# kontiki_profile_sources(<sources...>)
function(kontiki_profile_sources)
  if(KONTIKI_PROFILE)
    set_source_files_properties(${ARGN} PROPERTIES COMPILE_OPTIONS "${kontiki_profile_flags}")
  endif()
  if(KONTIKI_PROFILE STREQUAL "use")  # bench/train.py writes this file after the counts
    set_source_files_properties(${ARGN} PROPERTIES OBJECT_DEPENDS ${CMAKE_BINARY_DIR}/trained)
  endif()
endfunction()

# kontiki_profile_program(<target>)
function(kontiki_profile_program target)
  target_link_options(${target} PRIVATE ${kontiki_profile_flags})
  if(KONTIKI_PROFILE STREQUAL "generate")
    target_sources(${target} PRIVATE ${PROJECT_SOURCE_DIR}/cmake/training_exit.cc)
    target_link_options(${target} PRIVATE -Wl,--wrap=_Exit)
  endif()
endfunction()
