# Checks of the source text itself (label checks), and every public header compiled alone (by `tools/dev clang`).

add_test(NAME checks/structure
  COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/structure.py" "${PROJECT_SOURCE_DIR}")
add_test(NAME checks/the_checks_can_fail
  COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/structure_test.py")
add_test(NAME checks/coverage
  COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/coverage.py" "${PROJECT_SOURCE_DIR}")
add_test(NAME checks/coverage_can_fail
  COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/coverage_test.py")
add_test(NAME checks/program_coverage
  COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/program_coverage.py" "${PROJECT_SOURCE_DIR}")
add_test(NAME checks/promises
  COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/promises.py" "${PROJECT_SOURCE_DIR}")
add_test(NAME checks/api_pages
  COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/api_pages.py" "${PROJECT_SOURCE_DIR}")
add_test(NAME checks/api_pages_can_fail
  COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/api_pages_test.py")
add_test(NAME checks/dev_script
  COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/dev_script_test.sh" "${PROJECT_SOURCE_DIR}/tools/dev")
add_test(NAME checks/ci_script
  COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/ci_script_test.sh" "${PROJECT_SOURCE_DIR}/.ci/run")
add_test(NAME checks/suite COMMAND "${Python3_EXECUTABLE}" -B "${PROJECT_SOURCE_DIR}/tests/suite/suite_test.py")
add_test(NAME checks/alerts
  COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/alerts.py" "${PROJECT_SOURCE_DIR}")
add_test(NAME checks/dashboard
  COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/dashboard.py" "${PROJECT_SOURCE_DIR}")
set_tests_properties(checks/alerts checks/dashboard PROPERTIES SKIP_RETURN_CODE 77)

if(NOT PROCESSHUB_SANITIZE)
  add_test(NAME checks/exports
    COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/exports.py" "${PROJECT_SOURCE_DIR}"
      "$<TARGET_FILE:processhub>" "$<TARGET_FILE:processhub_testing>")
  set_tests_properties(checks/exports PROPERTIES LABELS checks TIMEOUT 60)

endif()

# The limits are those of optimised code; `tools/dev costs` runs this check alone.
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT PROCESSHUB_SANITIZE)
  add_executable(call_costs costs.cpp)
  target_include_directories(call_costs PRIVATE "${PROJECT_SOURCE_DIR}")
  target_link_libraries(call_costs PRIVATE ph_build_options processhub::processhub ph_dep_zmq)
  add_test(NAME checks/costs
    COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/costs.py" "$<TARGET_FILE:call_costs>")
  set_tests_properties(checks/costs PROPERTIES LABELS checks TIMEOUT 600 RUN_SERIAL ON SKIP_RETURN_CODE 77)
endif()

if(TARGET peer-processhub AND NOT PROCESSHUB_SANITIZE)
  # What is left out could not be built here.
  add_test(NAME checks/peers COMMAND hub-bench --peers --quick --runs 1)
  set_tests_properties(checks/peers PROPERTIES LABELS checks TIMEOUT 300 RUN_SERIAL ON SKIP_REGULAR_EXPRESSION "is left out")
endif()

# What README and guide tell the reader to write and to type. Needs the programs, so it belongs to the whole build.
set(documented ini sh)
if(NOT PROCESSHUB_SANITIZE)
  list(APPEND documented cpp kit tutorial)  # they link, which would need the sanitizer's flags
endif()
foreach(what IN LISTS documented)
  add_test(NAME docs/${what}_blocks_work
    COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/docs.py"
      "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}" "${CMAKE_CXX_COMPILER}" ${what})
  set_tests_properties(docs/${what}_blocks_work PROPERTIES LABELS docs TIMEOUT 900 PROCESSORS 2 COST 60)
endforeach()
if(TEST docs/tutorial_blocks_work)
  # Other checks write precompiled headers, beside which a commit can take so long that doctor rightly reports it.
  set_tests_properties(docs/tutorial_blocks_work PROPERTIES RUN_SERIAL ON)
endif()
add_test(NAME docs/links_work COMMAND "${Python3_EXECUTABLE}" -B "${PROJECT_SOURCE_DIR}/tools/docs/links.py")
add_test(NAME docs/the_checks_can_fail COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/docs_test.py")
add_test(NAME docs/the_reference_is_current
  COMMAND "${Python3_EXECUTABLE}" -B "${PROJECT_SOURCE_DIR}/tools/docs/reference.py" "${PROJECT_BINARY_DIR}" --check)
set_tests_properties(docs/links_work docs/the_checks_can_fail docs/the_reference_is_current PROPERTIES LABELS docs TIMEOUT 60)

set_tests_properties(
  checks/structure checks/the_checks_can_fail checks/coverage checks/coverage_can_fail checks/dev_script checks/ci_script
  checks/alerts checks/dashboard checks/api_pages checks/api_pages_can_fail checks/suite checks/program_coverage checks/promises
  PROPERTIES LABELS checks TIMEOUT 60)
set_tests_properties(checks/structure PROPERTIES PROCESSORS 2 TIMEOUT 180)

set(include_root "${PROJECT_SOURCE_DIR}/core/include")
add_test(NAME checks/compile_errors_name_their_cause
  COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/mistakes.py" "${CMAKE_CXX_COMPILER}" "${include_root}")
add_test(NAME checks/unsafe_code_is_rejected
  COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/unsafe_code.py" "${CMAKE_CXX_COMPILER}" "${include_root}")
set_tests_properties(checks/compile_errors_name_their_cause checks/unsafe_code_is_rejected
  PROPERTIES LABELS checks TIMEOUT 600 PROCESSORS 2 COST 60)

add_test(NAME checks/clang_finds_no_unqualified_call
  COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/unqualified_calls.py" "${include_root}")
set_tests_properties(checks/clang_finds_no_unqualified_call PROPERTIES LABELS checks TIMEOUT 120 SKIP_RETURN_CODE 77)

add_test(NAME checks/clang_destroys_a_task_once
  COMMAND bash -c [[command -v clang++-22 || exit 77; clang++-22 -std=c++20 -O2 -DMSGPACK_NO_BOOST "-I$0" "$1" -o "$2" && "$2"]]
    "${include_root}" "${CMAKE_CURRENT_SOURCE_DIR}/throwing_task.cpp" "${CMAKE_CURRENT_BINARY_DIR}/throwing_task")
set_tests_properties(checks/clang_destroys_a_task_once PROPERTIES LABELS checks TIMEOUT 120 SKIP_RETURN_CODE 77)

function(ph_linker_says flag text)
  string(MAKE_C_IDENTIFIER "${flag}" name)
  add_test(NAME checks/linker_says${name}
    COMMAND "${CMAKE_CXX_COMPILER}" -std=c++20 "-D${flag}" "-I${include_root}" "${CMAKE_CURRENT_SOURCE_DIR}/flags.cpp"
      "$<TARGET_FILE:processhub>" -o "${CMAKE_CURRENT_BINARY_DIR}/flags${name}")
  set_tests_properties(checks/linker_says${name} PROPERTIES LABELS checks TIMEOUT 60
    PASS_REGULAR_EXPRESSION "undefined.*the_library_is_not_built::${text}")
endfunction()
if(NOT PROCESSHUB_SANITIZE)
  ph_linker_says(_GLIBCXX_DEBUG with_GLIBCXX_DEBUG)
  ph_linker_says(_GLIBCXX_USE_CXX11_ABI=0 with_GLIBCXX_USE_CXX11_ABI_0)
endif()

file(GLOB_RECURSE headers CONFIGURE_DEPENDS RELATIVE "${include_root}" "${include_root}/processhub/*.hpp")
find_path(ph_protobuf_header_dir google/protobuf/message.h)
mark_as_advanced(ph_protobuf_header_dir)
if(NOT ph_protobuf_header_dir)
  list(REMOVE_ITEM headers processhub/protobuf.hpp)
endif()
set(units "")
foreach(header IN LISTS headers)
  string(MAKE_C_IDENTIFIER "${header}" unit)
  set(unit "${CMAKE_CURRENT_BINARY_DIR}/${unit}.cpp")
  # Twice, so that a missing guard shows.
  file(CONFIGURE OUTPUT "${unit}" CONTENT "#include <${header}>\n#include <${header}>\n")
  list(APPEND units "${unit}")
endforeach()
if(units AND NOT PROCESSHUB_SANITIZE)
  add_library(public_headers_alone OBJECT EXCLUDE_FROM_ALL ${units})
  set_target_properties(public_headers_alone PROPERTIES UNITY_BUILD OFF)
  target_link_libraries(public_headers_alone PRIVATE ph_build_options processhub::processhub)
  target_compile_options(public_headers_alone PRIVATE -O0 -g0)
endif()
