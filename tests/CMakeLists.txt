# unit/, sim/, live/ and fuzz/ are one doctest program each; every test case is a CTest test of its own, so that
# they run in parallel and `ctest -R` finds them. Labels: unit, sim, live, fuzz, checks, package.
# Each test file is a namespace of its own, named as the file is: their helpers repeat names, and several files are
# compiled as one unit.
find_package(doctest REQUIRED)
include(doctest)
find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)

# For each byte, tests take about three times the memory of other sources to compile.
math(EXPR ph_unit_bytes "${ph_unit_bytes} / 3 + 30000")

set(ph_test_environment "")
set(ph_report_path "log_path='${PROJECT_BINARY_DIR}/sanitizer-report'")  # `tools/dev test` reads the files
if(PROCESSHUB_SANITIZE STREQUAL "thread")
  set(ph_test_environment ENVIRONMENT "TSAN_OPTIONS=suppressions=${PROJECT_SOURCE_DIR}/cmake/tsan.supp:halt_on_error=1:second_deadlock_stack=1:${ph_report_path}")
elseif(PROCESSHUB_SANITIZE STREQUAL "address")
  set(ph_test_environment ENVIRONMENT "UBSAN_OPTIONS=print_stacktrace=1:print_summary=1:${ph_report_path}"
                          ENVIRONMENT_MODIFICATION "ASAN_OPTIONS=set:${ph_report_path}")
endif()
set(ph_slower 1)
if(PROCESSHUB_SANITIZE)
  set(ph_slower 5)
elseif(CMAKE_CROSSCOMPILING_EMULATOR)
  set(ph_slower 10)
endif()

file(GLOB support_sources CONFIGURE_DEPENDS support/*.cpp)
add_library(ph_test_support OBJECT ${support_sources})
target_include_directories(ph_test_support PUBLIC "${PROJECT_SOURCE_DIR}")
target_compile_definitions(ph_test_support PUBLIC
  PH_SOURCE_DIR="${PROJECT_SOURCE_DIR}" PH_BINARY_DIR="${PROJECT_BINARY_DIR}" PROCESSHUB_VERSION="${PROJECT_VERSION}"
  PROCESSHUB_EXECUTOR_PROCESS)
if(CMAKE_CROSSCOMPILING_EMULATOR)
  target_compile_definitions(ph_test_support PUBLIC PH_EMULATED)
endif()
target_link_libraries(ph_test_support
  PUBLIC ph_assembly ph_zmq ph_strategies ph_core ph_dep_zmq
         doctest::doctest fmt::fmt nlohmann_json::nlohmann_json Threads::Threads
  PRIVATE ph_build_options)

# Tests need no optimiser, and without it they compile a fifth to a third faster; what they test keeps it.
set(ph_test_speed -O0)

# Nor do they need to be looked at for undefined behaviour, which doubles the time: what they test is.
if(PROCESSHUB_SANITIZE STREQUAL "address")
  list(APPEND ph_test_speed -fno-sanitize=undefined)
endif()

# GCC warns of classes in anonymous namespaces everywhere but in a unit's main file.
set(ph_test_options ${ph_test_speed} $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)

# ph_doctest(<label> <timeout of one test case in seconds> <slots> [<library>...])
# `tools/dev test` gives CTest two slots for each core. A test that computes takes two, and one that mostly waits takes one.
function(ph_doctest label timeout slots)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS "${label}/*.cpp")
  if(PROCESSHUB_SANITIZE)
    list(FILTER sources EXCLUDE REGEX "memory_test")  # counts bytes of malloc, which sanitizers replace
  endif()
  if(PROCESSHUB_SANITIZE STREQUAL "thread")
    list(FILTER sources EXCLUDE REGEX "unit/(config|hubctl|protocol|strategies)/")  # one thread: nothing to see
  endif()
  if(NOT sources)
    return()
  endif()
  set_source_files_properties(unit/runtime/memory_test.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)  # replaces new
  set(target ${label}_tests)
  ph_executable(${target} SOURCES ${sources} LIBS ${ARGN} ph_test_support)
  target_compile_options(${target} PRIVATE ${ph_test_options})
  ph_needs_reporter(${target})
  math(EXPR seconds "${timeout} * ${ph_slower}")
  # A title with a semicolon arrives here in two pieces; a run that finds no case under its name must not pass.
  # A case that lacks something says "skipped: …" and no more.
  doctest_discover_tests(${target}
    TEST_PREFIX "${label}/"
    WORKING_DIRECTORY "${PROJECT_BINARY_DIR}"
    PROPERTIES LABELS ${label} TIMEOUT ${seconds} PROCESSORS ${slots} FAIL_REGULAR_EXPRESSION "test cases: +0 [|]"
               SKIP_REGULAR_EXPRESSION "MESSAGE: skipped: "
               ${ph_test_environment})
endfunction()

ph_doctest(unit 30 2)
target_compile_options(unit_tests PRIVATE ${ph_asio_options})
if(TARGET unit_tests AND TARGET hubctl_parts)
  target_link_libraries(unit_tests PRIVATE zmq-monitor_parts hubctl_parts)
endif()
ph_doctest(fuzz 120 2)
ph_doctest(sim 600 2 hub-sim_parts)
# Of an inline function the linker keeps the first copy. Those of the tests would slow the simulator by a fifth.
target_link_options(sim_tests PRIVATE
  "LINKER:--whole-archive,$<TARGET_FILE:ph_core>,$<TARGET_FILE:ph_sim>,$<TARGET_FILE:hub-sim_parts>,--no-whole-archive")
ph_doctest(live 120 1 hub-sim_parts)  # its cases speak the words of the simulator's scenarios

# The demo where nodes have networks of their own.
if(TARGET demo AND NOT PROCESSHUB_SANITIZE)
  add_test(NAME live/network_demo COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/live/network_demo.sh" "${PROJECT_BINARY_DIR}")
  set_tests_properties(live/network_demo PROPERTIES LABELS live TIMEOUT 300 SKIP_RETURN_CODE 77)
endif()

# What containers are told, in networks of their own.
if(TARGET hubd AND NOT PROCESSHUB_SANITIZE)
  foreach(file IN ITEMS compose kubernetes)
    add_test(NAME live/containers_${file} COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/live/containers.py"
      "${PROJECT_BINARY_DIR}" "${PROJECT_SOURCE_DIR}/docs/operations/containers/${file}.yaml")
    set_tests_properties(live/containers_${file} PROPERTIES LABELS live TIMEOUT 120 SKIP_RETURN_CODE 77)
  endforeach()
endif()

# Debian's Python, because another one on the path may lack its packages.
add_test(NAME python/workers COMMAND /usr/bin/python3 -B -m unittest discover -s "${CMAKE_CURRENT_SOURCE_DIR}/python" -p "*_test.py")
add_test(NAME python/tally_example COMMAND /usr/bin/python3 -B "${PROJECT_SOURCE_DIR}/examples/tally/tally_test.py")
set_tests_properties(python/workers python/tally_example PROPERTIES LABELS python TIMEOUT 120
  ENVIRONMENT "PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/python")

if(TARGET hubd AND TARGET plugin_chat)
  foreach(name IN ITEMS chat handlers stored_work keys views backup insight security connections proxy users
          python_gateway traces workflows first_hour)
    add_test(NAME live/http_${name} COMMAND /usr/bin/python3 -B -m unittest ${name}_test
      WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}/live/http")
    set_tests_properties(live/http_${name} PROPERTIES LABELS live TIMEOUT 180 PROCESSORS 2 SKIP_REGULAR_EXPRESSION "OK \\(skipped"
      ${ph_test_environment})
    set_property(TEST live/http_${name} APPEND PROPERTY ENVIRONMENT
      "PH_BUILD=${PROJECT_BINARY_DIR}" "PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/python" no_proxy=127.0.0.1)
  endforeach()
endif()

if(TARGET hubd)
  foreach(name IN ITEMS start end blame keys_and_views)
    add_test(NAME live/host_${name} COMMAND /usr/bin/python3 -B -m unittest ${name}_test
      WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}/live/hosts")
    set_tests_properties(live/host_${name} PROPERTIES LABELS live TIMEOUT 180 ${ph_test_environment})
    set_property(TEST live/host_${name} APPEND PROPERTY ENVIRONMENT "PH_BUILD=${PROJECT_BINARY_DIR}"
      "PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/python:${CMAKE_CURRENT_SOURCE_DIR}/live/http")
  endforeach()
endif()

# The core once more, with bugs that can be switched on: does the simulator find them? Its own objects come before
# the library, which then has nothing to add. Only `tools/dev mutation` builds it, and not under sanitizers, where it
# would only be slower.
if(NOT PROCESSHUB_SANITIZE AND CMAKE_BUILD_TYPE MATCHES "^(Release|Dev|None)$")
  file(GLOB_RECURSE protocol_sources CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/core/protocol/*.cpp"
       "${PROJECT_SOURCE_DIR}/core/worker/*.cpp" "${PROJECT_SOURCE_DIR}/core/store/transactions.cpp"
       "${PROJECT_SOURCE_DIR}/core/workflow/*.cpp"
       "${PROJECT_SOURCE_DIR}/core/node/*.cpp" "${PROJECT_SOURCE_DIR}/transport/sim/machine/sim_store.cpp")
  add_library(ph_mutable_protocol OBJECT EXCLUDE_FROM_ALL ${protocol_sources})
  target_compile_options(ph_mutable_protocol PRIVATE -O1 -g0)
  block()
    get_directory_property(ph_unit_bytes DIRECTORY "${PROJECT_SOURCE_DIR}" DEFINITION ph_unit_bytes)  # these are no tests
    ph_cut_into_units(ph_mutable_protocol)
  endblock()
  target_include_directories(ph_mutable_protocol PRIVATE "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/core/include")
  target_compile_definitions(ph_mutable_protocol PUBLIC PROCESSHUB_MUTATIONS)
  target_link_libraries(ph_mutable_protocol PRIVATE ph_build_options ph_core fmt::fmt absl::flat_hash_map absl::flat_hash_set)
  file(GLOB_RECURSE mutation_sources CONFIGURE_DEPENDS mutation/*.cpp)
  ph_executable(mutation_tests SOURCES ${mutation_sources} $<TARGET_OBJECTS:ph_mutable_protocol>
                LIBS hub-sim_parts ph_test_support)
  set_target_properties(mutation_tests PROPERTIES EXCLUDE_FROM_ALL ON)
  target_compile_options(mutation_tests PRIVATE ${ph_test_options})
  target_compile_definitions(mutation_tests PRIVATE PROCESSHUB_MUTATIONS)
  # The library's objects hold several files each, so one that is needed may bring its own copy of what stands here:
  # these, which come first, are taken.
  target_link_options(mutation_tests PRIVATE -Wl,--allow-multiple-definition)
endif()

# For `tools/dev coverage`: hub-sim with gcov's counters in these folders and files. As in the mutation tests, their
# objects replace the library's. transport/sim/node is compiled again because it uses their inline functions.
file(GLOB measured RELATIVE "${PROJECT_SOURCE_DIR}" CONFIGURE_DEPENDS
     "${PROJECT_SOURCE_DIR}/core/node"
     "${PROJECT_SOURCE_DIR}/core/runtime/hosts"
     "${PROJECT_SOURCE_DIR}/core/runtime/host_side"
     "${PROJECT_SOURCE_DIR}/core/worker/worker_turn_hosted.cpp")
if(CMAKE_BUILD_TYPE STREQUAL "Dev" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  list(JOIN measured "|" measured_pattern)
  file(GLOB_RECURSE measured_sources CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/core/*.cpp" "${PROJECT_SOURCE_DIR}/transport/sim/*.cpp")
  list(FILTER measured_sources INCLUDE REGEX "/(${measured_pattern}|transport/sim/node)(/|$)")
  add_library(ph_measured OBJECT EXCLUDE_FROM_ALL ${measured_sources})
  # An object contains the path of its counters, so clones cannot share it through ccache.
  set_target_properties(ph_measured PROPERTIES CXX_COMPILER_LAUNCHER "")
  target_compile_options(ph_measured PRIVATE -O0 -g0 --coverage -fprofile-update=atomic "-fprofile-filter-files=${measured_pattern}")
  target_include_directories(ph_measured PRIVATE "${PROJECT_SOURCE_DIR}")
  target_link_libraries(ph_measured PRIVATE ph_build_options ph_core fmt::fmt absl::flat_hash_map absl::flat_hash_set)
  ph_executable(hub-sim-coverage SOURCES "${PROJECT_SOURCE_DIR}/tools/hub-sim/main.cpp" $<TARGET_OBJECTS:ph_measured> LIBS hub-sim_parts)
  set_target_properties(hub-sim-coverage PROPERTIES EXCLUDE_FROM_ALL ON)
  target_compile_definitions(hub-sim-coverage PRIVATE PROCESSHUB_VERSION="${PROJECT_VERSION}")
  target_link_options(hub-sim-coverage PRIVATE --coverage -Wl,--allow-multiple-definition)
  add_custom_target(swarm_coverage USES_TERMINAL VERBATIM
    COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/checks/swarm_coverage.py" $<TARGET_FILE:hub-sim-coverage>
            "${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/ph_measured.dir" ${measured})
endif()

# What `tools/dev test --asan` builds.
add_custom_target(fast_tests)
foreach(label unit fuzz sim live)
  if(TARGET ${label}_tests)
    add_dependencies(fast_tests ${label}_tests)
  endif()
endforeach()

# What `tools/dev test --tsan` builds.
add_custom_target(thread_tests)
foreach(program unit_tests live_tests example_devices_threads_test)
  if(TARGET ${program})
    add_dependencies(thread_tests ${program})
  endif()
endforeach()

# Each file of plugins/ is a plugin for live tests, lib<name>.so beside the programs.
file(GLOB plugin_sources CONFIGURE_DEPENDS plugins/*.cpp)
set(test_plugins "")
foreach(source IN LISTS plugin_sources)
  get_filename_component(name "${source}" NAME_WE)
  add_library(plugin_${name} MODULE "${source}")
  set_target_properties(plugin_${name} PROPERTIES OUTPUT_NAME "${name}" PREFIX "lib" UNITY_BUILD OFF)
  target_include_directories(plugin_${name} PRIVATE "${PROJECT_SOURCE_DIR}")
  target_link_libraries(plugin_${name} PRIVATE ph_build_options processhub::processhub)
  target_compile_options(plugin_${name} PRIVATE ${ph_test_speed})
  list(APPEND test_plugins plugin_${name})
endforeach()

foreach(program IN ITEMS faulty_node keyed_caller)
  ph_executable(${program} SOURCES programs/${program}.cpp LIBS processhub::processhub)
  target_compile_options(${program} PRIVATE ${ph_test_speed})
endforeach()

add_library(kit_beside_hub OBJECT programs/kit_beside_hub.cpp)
target_include_directories(kit_beside_hub PRIVATE "${PROJECT_SOURCE_DIR}")
target_link_libraries(kit_beside_hub PRIVATE ph_build_options processhub::processhub)
target_compile_options(kit_beside_hub PRIVATE ${ph_test_options})
foreach(first IN ITEMS processhub processhub_testing)
  add_executable(linked_first_${first} $<TARGET_OBJECTS:kit_beside_hub>)
  target_link_libraries(linked_first_${first} PRIVATE ${first} processhub_testing)
  add_test(NAME checks/linked_first_${first} COMMAND linked_first_${first})
  set_tests_properties(checks/linked_first_${first} PROPERTIES LABELS checks TIMEOUT 60)
endforeach()

# Live tests start these; built first so that a single-target build of the tests has what it runs.
foreach(program hubd hubctl zmq-monitor ${test_plugins} plugin_counter plugin_audit plugin_together plugin_wordcount example_wordcount
        example_quickstart plugin_ledger example_ledger plugin_customers plugin_bank example_bank plugin_checkout plugin_tally faulty_node keyed_caller)
  if(TARGET live_tests AND TARGET ${program})
    add_dependencies(live_tests ${program})
  endif()
endforeach()

add_subdirectory(checks)
add_subdirectory(package)
