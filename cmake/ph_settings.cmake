# Language, build types, output folders, warnings and sanitizers. Included once, before any target.
# A project around this one keeps its settings: what is set here ends with this folder, so nothing goes to the cache.

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16 OR
   CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22)
  message(FATAL_ERROR "ProcessHub needs GCC 16 or clang 22, but ${CMAKE_CXX_COMPILER} is version ${CMAKE_CXX_COMPILER_VERSION}. "
    "On Debian, tools/packaging/install_toolchain.sh installs GCC 16. Then configure a new build folder.")
endif()

# The public headers stay C++20, in which released programs are written.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none, and a scanned source cannot join a build unit
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_CXX_VISIBILITY_PRESET hidden)
set(CMAKE_VISIBILITY_INLINES_HIDDEN ON)

if(PROJECT_IS_TOP_LEVEL)
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
  # The defaults of Debian's toolchain, which other builds of GCC lack. The packages rely on them.
  add_link_options(LINKER:--build-id,--enable-new-dtags,--as-needed)
  if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
    set(CMAKE_BUILD_TYPE Release CACHE STRING "Build type" FORCE)
  endif()
  find_program(CCACHE_PROGRAM ccache)
  # A profile names the paths of the sources, which ccache rewrites in one pass only.
  if(CCACHE_PROGRAM AND NOT CMAKE_CXX_COMPILER_LAUNCHER AND NOT PROCESSHUB_PROFILE)
    # No object names the folder of its clone, so all clones and presets of a machine share them.
    set(CMAKE_CXX_COMPILER_LAUNCHER env "CCACHE_BASEDIR=${PROJECT_SOURCE_DIR}" CCACHE_NOHASHDIR=1 "${CCACHE_PROGRAM}")
    add_compile_options("-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.")
  endif()
endif()
# PH_CHECK is on in every build. NDEBUG turns off only the assertions of dependencies: Abseil's slow down each insertion.
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1 -DNDEBUG")
if(PROCESSHUB_SANITIZE)
  set(CMAKE_CXX_FLAGS_RELEASE "-Og -g1")
endif()
# The preset dev, for the demo and the tests: the least time to compile and run them.
set(CMAKE_CXX_FLAGS_DEV "-Og -g1 -DNDEBUG")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g")

# Programs built with an older interface must not load a newer one: before 1.0 a minor version may change it.
set(ph_soversion "${PROJECT_VERSION_MAJOR}")
if(PROJECT_VERSION_MAJOR EQUAL 0)
  set(ph_soversion "0.${PROJECT_VERSION_MINOR}")
endif()
# Beside the installed library; each interface version has its own reporter.
set(ph_reporter_folder "processhub-${ph_soversion}")

# Everything that runs lies side by side in the root of the build folder, and finds its libraries there.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
set(CMAKE_LIBRARY_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
set(CMAKE_ARCHIVE_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/lib")
if(PROCESSHUB_INSTALL)
  # One run path serves the build folder and the installed tree, so that installing rewrites no binary.
  file(RELATIVE_PATH ph_bin_to_lib "/${CMAKE_INSTALL_BINDIR}" "/${CMAKE_INSTALL_LIBDIR}")
  # The last folder is for the libstdc++ of ph_packages.cmake.
  set(CMAKE_INSTALL_RPATH "$ORIGIN;$ORIGIN/${ph_bin_to_lib};$ORIGIN/${ph_bin_to_lib}/${ph_reporter_folder}")
  set(CMAKE_INSTALL_RPATH_USE_LINK_PATH ON)
  set(CMAKE_BUILD_WITH_INSTALL_RPATH ON)
endif()

# Linked privately by every target of this tree.
add_library(ph_build_options INTERFACE)
if(PROJECT_IS_TOP_LEVEL)
  target_compile_options(ph_build_options INTERFACE -Wall -Wextra $<$<CXX_COMPILER_ID:Clang>:-Wthread-safety>)
elseif(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  # No build type: quick to build. -Og takes a third less than -O1.
  target_compile_options(ph_build_options INTERFACE -Og)
  target_compile_definitions(ph_build_options INTERFACE NDEBUG)
endif()
# Debian's Abseil includes <ciso646>, which has a #warning. Unlike other warnings, that one shows in system headers too.
target_compile_options(ph_build_options INTERFACE -Wno-cpp)
# A libstdc++ that was built for an old glibc, as conda-forge's is, waits for steady deadlines on the wall clock. A step
# of that clock would stall every timer. The macro selects pthread_cond_clockwait, which glibc has since 2.30.
target_compile_definitions(ph_build_options INTERFACE _GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)
if(PROCESSHUB_WERROR)
  target_compile_options(ph_build_options INTERFACE -Werror)
endif()

set(ph_sanitizer_flags "")
if(PROCESSHUB_SANITIZE STREQUAL "address")
  # vptr opens a pipe for each look: a false alarm where a test leaves no descriptors.
  set(ph_sanitizer_flags -fsanitize=address,undefined -fno-sanitize=vptr -fno-sanitize-recover=all)
  add_link_options(-fsanitize=address,undefined)
elseif(PROCESSHUB_SANITIZE STREQUAL "thread")
  set(ph_sanitizer_flags -fsanitize=thread)
  add_link_options(-fsanitize=thread)
  set(ph_asio_options $<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)  # Asio's fences only add to what its mutexes order
elseif(PROCESSHUB_SANITIZE)
  message(FATAL_ERROR "PROCESSHUB_SANITIZE is '${PROCESSHUB_SANITIZE}': use address, thread or nothing")
endif()
list(APPEND ph_sanitizer_flags -fno-omit-frame-pointer -D_GLIBCXX_ASSERTIONS)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # At -Og, GCC inlines the operator delete of msgpack's zone but not its operator new, and reports a mismatch.
  string(APPEND CMAKE_CXX_FLAGS_DEV " -Wno-mismatched-new-delete")
  # In instrumented code, GCC's -Wmaybe-uninitialized reports impossible paths in the headers of libstdc++ and Abseil.
  # The release build keeps the warning.
  list(APPEND ph_sanitizer_flags -Wno-mismatched-new-delete -Wno-maybe-uninitialized)
endif()

# The presets dev, dev-o2 and dev-asan differ only in the flags of the library, so ccache compiles all else once.
set(ph_dev_library_flags "${CMAKE_CXX_FLAGS_DEV}")
if(PROCESSHUB_SANITIZE STREQUAL "address" AND CMAKE_BUILD_TYPE STREQUAL "Dev")
  # These four checks take a third of the time to compile; the preset asan has them. Without the macro, Abseil poisons
  # no slots, which uninstrumented code would not unpoison. -Og inlines too little here: each tiny function then gets
  # a frame on ASan's fake stack.
  string(JOIN " " ph_dev_library_flags "${CMAKE_CXX_FLAGS_DEV}" -O1 ${ph_sanitizer_flags}
         -fno-sanitize=null,alignment,pointer-overflow,object-size -U__SANITIZE_ADDRESS__ -DPROCESSHUB_WITHOUT_POOLS)
elseif(PROCESSHUB_SANITIZE)
  add_compile_options(${ph_sanitizer_flags})
elseif(PROCESSHUB_RELEASE_LIBRARY)
  set(ph_dev_library_flags "${CMAKE_CXX_FLAGS_RELEASE}")
elseif(CMAKE_BUILD_TYPE STREQUAL "Debug")
  add_compile_definitions(_GLIBCXX_ASSERTIONS)
endif()
if(PROJECT_IS_TOP_LEVEL AND CMAKE_BUILD_TYPE STREQUAL "Dev")
  find_program(LLD_PROGRAM ld.lld)
  if(LLD_PROGRAM)
    add_link_options(-fuse-ld=lld)  # four times as fast
  endif()
endif()
