cmake_minimum_required(VERSION 3.25)
project(processhub VERSION 0.2.0 LANGUAGES CXX DESCRIPTION "A supervised pool of workers over a set of machines")

option(PROCESSHUB_WERROR "Treat compiler warnings as errors" OFF)
# For CI and contributors. The build folder remembers it.
if(PROJECT_IS_TOP_LEVEL AND DEFINED ENV{PH_WERROR})
  set_property(CACHE PROCESSHUB_WERROR PROPERTY VALUE "$ENV{PH_WERROR}")
endif()
# As a part of another project only the library is built, and the test kit when something links it.
option(PROCESSHUB_TOOLS "Build hubd, hubctl, zmq-monitor and the tools of this repository" ${PROJECT_IS_TOP_LEVEL})
option(PROCESSHUB_TESTS "Build the tests and the checks" ${PROJECT_IS_TOP_LEVEL})
option(PROCESSHUB_EXAMPLES "Build the examples" ${PROJECT_IS_TOP_LEVEL})
option(PROCESSHUB_INSTALL "Install what is built, together with the project around it" ${PROJECT_IS_TOP_LEVEL})
set(PROCESSHUB_SANITIZE "" CACHE STRING "Sanitizer for everything: address (with undefined), thread, or empty")
set_property(CACHE PROCESSHUB_SANITIZE PROPERTY STRINGS "" address thread)
set(PROCESSHUB_PROFILE "" CACHE STRING "Pass of `tools/dev build profiled`: record, use, or empty")

list(APPEND CMAKE_MODULE_PATH "${CMAKE_CURRENT_SOURCE_DIR}/cmake")
if(PROCESSHUB_INSTALL)
  include(GNUInstallDirs)
endif()
include(ph_settings)      # language, output folders, warnings, sanitizers
include(ph_dependencies)  # everything that comes from outside
include(ph_targets)       # the helpers that the folders below use

if(PROCESSHUB_TESTS)
  if(NOT PROCESSHUB_TOOLS)
    message(FATAL_ERROR "PROCESSHUB_TESTS needs PROCESSHUB_TOOLS: the tests start the programs")
  endif()
  enable_testing()
endif()

# One target per box of the design; each folder picks its sources up by itself.
add_subdirectory(core)
add_subdirectory(strategies)
add_subdirectory(transport)
include(ph_shared_library)
include(ph_testing_library)
if(PROCESSHUB_PROFILE)
  include(ph_profile)
endif()
if(PROCESSHUB_TOOLS)
  include(ph_tool_dependencies)
  add_subdirectory(tools)
endif()
if(PROCESSHUB_EXAMPLES)
  add_subdirectory(examples)
endif()
if(PROCESSHUB_TESTS)
  add_subdirectory(tests)
endif()
if(PROCESSHUB_INSTALL)
  include(ph_install)
endif()
