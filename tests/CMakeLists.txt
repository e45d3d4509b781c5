# unit/, sim/, live/ and fuzz/ are one doctest program each; every test case is a CTest test of its own, so that
# they run in parallel and `ctest -R` finds them. Labels: unit, sim, live, fuzz, checks, package, quick.
# Each test file is a namespace of its own, named as the file is: their helpers repeat names, and several files are
# compiled as one unit.

# For each byte, tests take about three times the memory of other sources to compile.
math(EXPR ph_unit_bytes "${ph_unit_bytes} / 3 + 30000")

set(ph_test_environment "")
set(ph_report_path "log_path='${PROJECT_BINARY_DIR}/sanitizer-report'")  # `tools/dev test` reads the files
if(PROCESSHUB_SANITIZE STREQUAL "thread")
  set(ph_test_environment ENVIRONMENT "TSAN_OPTIONS=suppressions=${PROJECT_SOURCE_DIR}/cmake/tsan.supp:halt_on_error=1:second_deadlock_stack=1:${ph_report_path}")
elseif(PROCESSHUB_SANITIZE STREQUAL "address")
  if(CMAKE_BUILD_TYPE STREQUAL "Dev")
    set(ph_asan_speed ":malloc_context_size=4:quarantine_size_mb=64")  # the preset asan shows whole stacks of allocations
  endif()
  set(ph_test_environment ENVIRONMENT "UBSAN_OPTIONS=print_stacktrace=1:print_summary=1:${ph_report_path}"
                          ENVIRONMENT_MODIFICATION "ASAN_OPTIONS=set:${ph_report_path}${ph_asan_speed}")
endif()
set(ph_slower 1)
if(PROCESSHUB_SANITIZE)
  set(ph_slower 5)
elseif(CMAKE_CROSSCOMPILING_EMULATOR)
  set(ph_slower 10)
endif()

file(GLOB support_sources CONFIGURE_DEPENDS support/*.cpp)
file(CONFIGURE OUTPUT folders.cpp CONTENT [[
#include "tests/support/folders.hpp"
std::string folders::source() { return "@PROJECT_SOURCE_DIR@"; }
std::string folders::build() { return "@PROJECT_BINARY_DIR@"; }
]] @ONLY)
add_library(ph_test_support OBJECT ${support_sources} "${CMAKE_CURRENT_BINARY_DIR}/folders.cpp")
set_target_properties(ph_test_support PROPERTIES UNITY_BUILD OFF)
set_source_files_properties(support/seat_model.cpp PROPERTIES COMPILE_OPTIONS -O2)  # it plays millions of steps
target_include_directories(ph_test_support PUBLIC "${PROJECT_SOURCE_DIR}")
target_compile_definitions(ph_test_support PUBLIC PROCESSHUB_VERSION="${PROJECT_VERSION}")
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
if(PROCESSHUB_SANITIZE STREQUAL "address" AND NOT CMAKE_BUILD_TYPE STREQUAL "Dev")
  list(APPEND ph_test_speed -fno-sanitize=undefined)
endif()

# GCC warns of classes in anonymous namespaces everywhere but in a unit's main file.
set(ph_test_options ${ph_test_speed} $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)

# ph_test_objects(<name> <source>...)
function(ph_test_objects name)
  add_library(${name} OBJECT ${ARGN})
  ph_cut_into_units(${name})
  target_link_libraries(${name} PRIVATE ph_build_options ph_test_support hub-sim_parts zmq-monitor_parts)
  target_compile_options(${name} PRIVATE ${ph_test_options} ${ph_asio_options})
  set_target_properties(${name} PROPERTIES OPTIMIZE_DEPENDENCIES ON)
endfunction()

# ph_test_program(<name> OBJECTS <objects>... [LIBS <static library>...])
# Of an inline function the linker keeps the first copy. That must be the library's, which is optimised or instrumented.
function(ph_test_program name)
  cmake_parse_arguments(arg "" "" "OBJECTS;LIBS" ${ARGN})
  list(TRANSFORM arg_OBJECTS REPLACE ".+" "$<TARGET_OBJECTS:\\0>")
  add_executable(${name} ${arg_OBJECTS})
  target_link_libraries(${name} PRIVATE ${arg_LIBS} ph_test_support)
  list(PREPEND arg_LIBS ph_core)
  list(TRANSFORM arg_LIBS REPLACE ".+" "$<TARGET_FILE:\\0>")
  list(JOIN arg_LIBS "," first)
  target_link_options(${name} PRIVATE "LINKER:--whole-archive,${first},--no-whole-archive")
  ph_needs_reporter(${name})
endfunction()

foreach(label IN ITEMS unit fuzz sim live)
  file(GLOB_RECURSE ${label}_sources CONFIGURE_DEPENDS "${label}/*.cpp")
endforeach()
# It replaces new, and counts the bytes of malloc, which sanitizers replace.
list(FILTER unit_sources EXCLUDE REGEX "unit/runtime/memory_test")
set(not_compiled "^$")
if(PROCESSHUB_SANITIZE STREQUAL "thread")
  set(not_compiled "unit/(config/|hubctl/|protocol/|strategies/|runtime/memory_test)")  # the folders have one thread
elseif(PROCESSHUB_SANITIZE)
  set(not_compiled "unit/runtime/memory_test")
else()
  set(memory_cases memory_cases)
  ph_test_objects(memory_cases unit/runtime/memory_test.cpp)
endif()
list(FILTER unit_sources EXCLUDE REGEX "${not_compiled}")

set(list_cases "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/suite/cases.py")
execute_process(COMMAND ${list_cases} --quick-live-sources OUTPUT_VARIABLE quick_live_sources COMMAND_ERROR_IS_FATAL ANY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS suite/cases.py suite/quick.py)
list(TRANSFORM quick_live_sources PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/")
list(REMOVE_ITEM live_sources ${quick_live_sources})
foreach(part IN ITEMS unit fuzz sim live quick_live)
  ph_test_objects(${part}_cases ${${part}_sources})
endforeach()
ph_test_program(unit_tests OBJECTS unit_cases ${memory_cases} LIBS zmq-monitor_parts hubctl_parts)
ph_test_program(fuzz_tests OBJECTS fuzz_cases)
ph_test_program(sim_tests OBJECTS sim_cases LIBS ph_sim hub-sim_parts)
ph_test_program(quick_live_tests OBJECTS quick_live_cases)
ph_test_program(live_tests OBJECTS quick_live_cases live_cases LIBS ph_sim hub-sim_parts)  # it plays scenarios too

# CTest reads the cases from the sources, so that `tools/dev test -R` knows what to build before anything is built.
file(CONFIGURE OUTPUT cases.cmake CONTENT [=[
set(build [[@PROJECT_BINARY_DIR@]])
set(emulator [[@CMAKE_CROSSCOMPILING_EMULATOR@]])
set(environment [[@ph_test_environment@]])
set(list_cases [[@list_cases@]])
execute_process(COMMAND ${list_cases} "--sanitizer=@PROCESSHUB_SANITIZE@" --slower=@ph_slower@ [[--without=@not_compiled@]]
                OUTPUT_VARIABLE cases COMMAND_ERROR_IS_FATAL ANY)
cmake_language(EVAL CODE "${cases}")
]=] @ONLY)
set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES "${CMAKE_CURRENT_BINARY_DIR}/cases.cmake")

# The demo where nodes have networks of their own.
if(TARGET demo AND NOT PROCESSHUB_SANITIZE)
  add_test(NAME live/network_demo COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/live/network_demo.sh" "${PROJECT_BINARY_DIR}")
  set_tests_properties(live/network_demo PROPERTIES LABELS live TIMEOUT 300 SKIP_RETURN_CODE 77)
endif()

if(TARGET plugin_checkout AND NOT PROCESSHUB_SANITIZE)
  add_test(NAME live/checkout_demo
    COMMAND "${Python3_EXECUTABLE}" -B "${PROJECT_SOURCE_DIR}/examples/checkout/demo.py" "${PROJECT_BINARY_DIR}")
  set_tests_properties(live/checkout_demo PROPERTIES LABELS live TIMEOUT 300)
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
file(GLOB python_tests CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}/python" python/*_test.py)
list(TRANSFORM python_tests REPLACE "_test\\.py$" "")
foreach(name IN LISTS python_tests)
  add_test(NAME python/${name} COMMAND /usr/bin/python3 -B -m unittest discover -s "${CMAKE_CURRENT_SOURCE_DIR}/python"
    -p ${name}_test.py)
endforeach()
list(TRANSFORM python_tests PREPEND python/)
add_test(NAME python/tally_example COMMAND /usr/bin/python3 -B "${PROJECT_SOURCE_DIR}/examples/tally/tally_test.py")
set_tests_properties(${python_tests} python/tally_example PROPERTIES LABELS python TIMEOUT 300
  ENVIRONMENT "PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/python")

if(TARGET hubd AND TARGET plugin_chat)
  foreach(name IN ITEMS chat handlers stored_work keys views backup restore insight security connections proxy users
          python_gateway traces workflows first_hour subscriptions file_modes releases bad_input bursts)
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

if(TARGET hubd AND NOT PROCESSHUB_SANITIZE)
  add_test(NAME live/python_vanished_node COMMAND /usr/bin/python3 -B
    "${CMAKE_CURRENT_SOURCE_DIR}/live/clients/python_vanished_node.py" "${PROJECT_BINARY_DIR}")
  set_tests_properties(live/python_vanished_node PROPERTIES LABELS live TIMEOUT 120 SKIP_RETURN_CODE 77
    ENVIRONMENT "PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/python")
endif()

foreach(name IN ITEMS python/tally_example live/http_handlers)
  if(TEST ${name})
    set_property(TEST ${name} APPEND PROPERTY LABELS quick)
  endif()
endforeach()

# The core once more, with bugs that can be switched on: does the simulator find them? Its own objects come before
# the library, which then has nothing to add. Only `tools/dev mutation` builds it, and not under sanitizers, where it
# would only be slower. The functions of an optimised library cannot be replaced in this way.
if(NOT PROCESSHUB_SANITIZE AND NOT PROCESSHUB_RELEASE_LIBRARY AND CMAKE_BUILD_TYPE MATCHES "^(Dev|None)$")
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
     "${PROJECT_SOURCE_DIR}/core/worker")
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
  target_link_options(hub-sim-coverage PRIVATE --coverage -Wl,--undefined=__gcov_dump,--allow-multiple-definition)
  list(TRANSFORM measured REPLACE "^core/worker$" "core/worker/worker_turn_hosted.cpp" OUTPUT_VARIABLE swarm_paths)
  add_custom_target(swarm_coverage USES_TERMINAL VERBATIM
    COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/checks/swarm_coverage.py" $<TARGET_FILE:hub-sim-coverage>
            "${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/ph_measured.dir" ${swarm_paths})
endif()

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

ph_executable(exit_in_handler SOURCES programs/exit_in_handler.cpp LIBS processhub::processhub)
target_compile_options(exit_in_handler PRIVATE ${ph_test_speed})
foreach(handler IN ITEMS topic callback child_data client destroyed)
  add_test(NAME checks/exit_in_handler_${handler} COMMAND exit_in_handler ${handler})
  set_tests_properties(checks/exit_in_handler_${handler} PROPERTIES LABELS checks TIMEOUT 60)
endforeach()

# The public templates are compiled into the program, so it has AddressSanitizer whatever the library has.
if(NOT PROCESSHUB_SANITIZE STREQUAL "thread" AND NOT CMAKE_CROSSCOMPILING)
  file(GLOB ordinary_sources CONFIGURE_DEPENDS programs/ordinary_code/*.cpp)
  set_source_files_properties(programs/ordinary_code/main.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  set_source_files_properties(programs/ordinary_code/newest_standard_test.cpp PROPERTIES
    SKIP_UNITY_BUILD_INCLUSION ON COMPILE_OPTIONS -std=c++26)
  ph_executable(ordinary_code SOURCES ${ordinary_sources} LIBS processhub::processhub doctest::doctest)
  # One worker has a handler with the name of a virtual function.
  target_compile_options(ordinary_code PRIVATE ${ph_test_options} -fsanitize=address -Wno-overloaded-virtual)
  target_link_options(ordinary_code PRIVATE -fsanitize=address)
  add_test(NAME checks/ordinary_code COMMAND ordinary_code)
  set_tests_properties(checks/ordinary_code PROPERTIES LABELS checks TIMEOUT 300
    ENVIRONMENT ASAN_OPTIONS=detect_stack_use_after_return=1)
endif()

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

# For running live_tests by hand: the program, and all that its cases start.
add_custom_target(live_programs)
foreach(program live_tests hubd hubctl zmq-monitor ${test_plugins} plugin_counter plugin_audit plugin_together plugin_wordcount example_wordcount
        example_quickstart plugin_ledger example_ledger plugin_customers plugin_bank example_bank plugin_checkout plugin_tally faulty_node keyed_caller)
  if(TARGET ${program})
    add_dependencies(live_programs ${program})
  endif()
endforeach()

add_subdirectory(checks)
add_subdirectory(package)
