# A stranger's project that takes ProcessHub from git and builds it together with its own programs.
cmake_minimum_required(VERSION 4.4)
project(parent VERSION 7.3 LANGUAGES CXX)
enable_testing()

# settings(<out>): all that this project's own targets are built with.
function(settings out)
  get_cmake_property(names VARIABLES)
  list(FILTER names INCLUDE REGEX "^CMAKE_")
  list(FILTER names EXCLUDE REGEX "^CMAKE_(MATCH_|CURRENT_|HAVE_)")  # HAVE_: what was found, not chosen
  set(found "")
  foreach(name IN LISTS names)
    string(APPEND found "${name}=${${name}}\n")
  endforeach()
  foreach(name COMPILE_OPTIONS COMPILE_DEFINITIONS LINK_OPTIONS INCLUDE_DIRECTORIES LINK_DIRECTORIES)
    get_directory_property(value ${name})
    string(APPEND found "${name}=${value}\n")
  endforeach()
  set(${out} "${found}" PARENT_SCOPE)
endfunction()

include(FetchContent)
FetchContent_Declare(processhub GIT_REPOSITORY "${PROCESSHUB_GIT}" GIT_TAG main GIT_SHALLOW ON)
settings(before)
FetchContent_MakeAvailable(processhub)
settings(after)
file(WRITE "${CMAKE_BINARY_DIR}/settings_before.txt" "${before}")
file(WRITE "${CMAKE_BINARY_DIR}/settings_after.txt" "${after}")

add_executable(program ../consumer/main.cpp)
target_compile_options(program PRIVATE -Wall -Wextra -Werror)
target_link_libraries(program PRIVATE processhub::processhub)
add_test(NAME program COMMAND program)

add_executable(worker_test EXCLUDE_FROM_ALL ../consumer/worker_test.cpp)
target_link_libraries(worker_test PRIVATE processhub::testing)
