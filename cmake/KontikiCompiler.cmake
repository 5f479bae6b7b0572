# How everything is compiled: C++23, warnings, one sanitizer set per build directory, mold if it is there.
#
# KONTIKI_SANITIZE  comma-separated list for -fsanitize (the presets set it); empty for none
# KONTIKI_DEBUG_CHECKS  turns on the expensive invariant checks (plain CHECKs are on in every build)
# KONTIKI_FUZZ  builds tests/fuzz/*.cc with libFuzzer (clang only)

set(KONTIKI_SANITIZE "" CACHE STRING "value of -fsanitize for all of our code")
option(KONTIKI_DEBUG_CHECKS "expensive invariant checks after every step" OFF)
option(KONTIKI_WERROR "warnings are errors with any compiler" OFF)
option(KONTIKI_FUZZ "build the fuzzers" OFF)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
# Kontiki has no C++ modules, and the search for them would read each file twice.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

if(NOT CMAKE_BUILD_TYPE)
  message(FATAL_ERROR "Configure with a preset, for example: cmake --preset release (see docs/develop/hacking.md)")
endif()

# Clang builds with the C++ library of g++, so each build needs a recent GCC. Only the cross compiler may be GCC 15.
set(kontiki_gcc ${CMAKE_CXX_COMPILER})
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  set(kontiki_gcc g++)
endif()
set(kontiki_gcc_least 16)
if(CMAKE_CROSSCOMPILING)
  set(kontiki_gcc_least 15)
endif()
execute_process(COMMAND ${kontiki_gcc} -dumpfullversion OUTPUT_VARIABLE gcc_version OUTPUT_STRIP_TRAILING_WHITESPACE)
if(NOT gcc_version VERSION_GREATER_EQUAL kontiki_gcc_least)
  message(FATAL_ERROR "Kontiki needs GCC ${kontiki_gcc_least}, and ${kontiki_gcc} has the version '${gcc_version}'. "
    "Delete ${CMAKE_BINARY_DIR} and run `make release`, which gets it or says how.")
endif()

# Fills <out> with the real folder of one of GCC's own files.
function(kontiki_gcc_folder out file)
  execute_process(COMMAND ${kontiki_gcc} -print-file-name=${file} OUTPUT_VARIABLE path OUTPUT_STRIP_TRAILING_WHITESPACE
    COMMAND_ERROR_IS_FATAL ANY)
  if(NOT IS_ABSOLUTE "${path}")
    message(FATAL_ERROR "${kontiki_gcc} does not find its own ${file}. Install it again.")
  endif()
  file(REAL_PATH ${path} path)
  cmake_path(GET path PARENT_PATH folder)
  set(${out} ${folder} PARENT_SCOPE)
endfunction()

if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  kontiki_gcc_folder(gcc_folder libgcc.a)
  add_compile_options(--gcc-install-dir=${gcc_folder})
  add_link_options(--gcc-install-dir=${gcc_folder})
endif()
# The system's own libstdc++ may be too old for the programs. The packages bring the newer one.
kontiki_gcc_folder(runtime_folder libstdc++.so)
if(NOT runtime_folder MATCHES "^/usr/lib(64)?(/[^/]+-linux-gnu)?$")
  add_link_options(LINKER:--enable-new-dtags,-rpath,${runtime_folder})
endif()

# Every target of ours links this; imported libraries are SYSTEM and so stay free of our warnings.
add_library(kontiki_flags INTERFACE)
target_include_directories(kontiki_flags INTERFACE ${PROJECT_SOURCE_DIR}/src)
target_compile_options(kontiki_flags INTERFACE
  -Wall -Wextra -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual -Wimplicit-fallthrough
  -Wcast-align -Wunused -Wvla -fno-omit-frame-pointer -fdiagnostics-color=auto)
# A warning is an error in CI, and with the compilers that CI has tried. Another compiler may know further warnings.
if(KONTIKI_WERROR OR "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}" MATCHES "^(GNU 16\\.2|Clang 22)\\.")
  target_compile_options(kontiki_flags INTERFACE -Werror)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(kontiki_flags INTERFACE -Wduplicated-cond -Wlogical-op)
  # GCC 16 gives this warning for the empty format objects of base/fields.h.
  target_compile_options(kontiki_flags INTERFACE -Wno-maybe-uninitialized)
  # GCC takes a file of a batch for a header, which must not use unnamed namespaces.
  target_compile_options(kontiki_flags INTERFACE -Wno-subobject-linkage)
  # GCC collects its garbage only above 1 GB (the value is in KiB). That saves 7 % of its time.
  target_compile_options(kontiki_flags INTERFACE --param=ggc-min-heapsize=1000000)
endif()
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  add_compile_options(-fsigned-char -Wno-psabi)  # char is signed in the builds that are tested
endif()
if(KONTIKI_DEBUG_CHECKS)
  target_compile_definitions(kontiki_flags INTERFACE KONTIKI_DEBUG_CHECKS=1)
endif()

if(KONTIKI_SANITIZE)
  add_compile_options(-fsanitize=${KONTIKI_SANITIZE} -fno-sanitize-recover=all)
  # libFuzzer's driver is linked only into the fuzzers; see kontiki_fuzzers.
  string(REPLACE "fuzzer-no-link," "" link_sanitize "${KONTIKI_SANITIZE}")
  add_link_options(-fsanitize=${link_sanitize})
endif()

# packaging/symbols.sh needs the build id. Debian's GCC asks for it by itself, and others do not.
add_link_options(-Wl,--build-id)

find_program(KONTIKI_MOLD mold)
if(KONTIKI_MOLD)
  add_link_options(-fuse-ld=mold)
endif()

find_program(KONTIKI_CCACHE ccache)
if(KONTIKI_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # Two build directories of the same tree, or two checkouts, share what they compiled. In depend mode ccache does not
  # run the preprocessor a second time. Huge pages save the compiler 5 % of its time.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1
    GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864 ${KONTIKI_CCACHE})
endif()
