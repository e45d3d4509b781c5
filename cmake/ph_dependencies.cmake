# What the library needs from outside, all of it from distribution packages.

find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
find_package(ph_msgpack REQUIRED MODULE)
find_package(Boost 1.74 REQUIRED CONFIG COMPONENTS program_options)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(absl REQUIRED)

# The pkg-config files of these two name include folders of their own private dependencies, which we neither
# need nor want in front of ours: take the library and the plain header folder only.
function(ph_pkg_config_library target module header)
  pkg_check_modules(${module} REQUIRED QUIET ${module})
  find_path(${module}_header_dir ${header} HINTS ${${module}_INCLUDEDIR} REQUIRED)
  mark_as_advanced(${module}_header_dir)
  add_library(${target} INTERFACE IMPORTED GLOBAL)
  set_target_properties(${target} PROPERTIES
    INTERFACE_INCLUDE_DIRECTORIES "${${module}_header_dir}"
    INTERFACE_LINK_LIBRARIES "${${module}_LINK_LIBRARIES}")
endfunction()
ph_pkg_config_library(ph_dep_zmq libzmq zmq.h)
ph_pkg_config_library(ph_dep_xxhash libxxhash xxhash.h)
ph_pkg_config_library(ph_dep_sqlite sqlite3 sqlite3.h)
if(sqlite3_VERSION VERSION_LESS 3.38)
  message(FATAL_ERROR "ProcessHub needs SQLite 3.38 or later, not ${sqlite3_VERSION}")
endif()

# ph_loaded_library(<target> <module> <header> <package> <option>...): a library that core/base/shared_library.hpp loads
# at run time. It is needed if one of the options is on. <target> has its headers, and its file name as the macro
# PROCESSHUB_<MODULE>. <target>_linked links it as usual.
function(ph_loaded_library target module header package)
  set(ways_out "")
  foreach(option IN LISTS ARGN)
    if(${option})
      string(APPEND ways_out " -D${option}=OFF")
    endif()
  endforeach()
  add_library(${target} INTERFACE IMPORTED GLOBAL)
  if(ways_out STREQUAL "")
    return()
  endif()
  pkg_check_modules(${module} QUIET ${module})
  if(NOT ${module}_FOUND)
    message(SEND_ERROR "${module} is missing: install the package ${package}, or configure with${ways_out}")
    add_library(${target}_linked ALIAS ${target})
    return()
  endif()
  ph_pkg_config_library(${target}_linked ${module} ${header})
  list(GET ${module}_LINK_LIBRARIES 0 file)
  file(REAL_PATH "${file}" file)
  string(REGEX REPLACE "(\\.so\\.[0-9]+)[.0-9]*$" "\\1" file "${file}")
  cmake_path(GET file PARENT_PATH folder)
  if(folder IN_LIST CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES)
    cmake_path(GET file FILENAME file)
  endif()
  string(TOUPPER "PROCESSHUB_${module}" macro)
  target_compile_definitions(${target} INTERFACE ${macro}="${file}")
  target_include_directories(${target} INTERFACE "${${module}_header_dir}")
  target_link_libraries(${target} INTERFACE ${CMAKE_DL_LIBS})
endfunction()
ph_loaded_library(ph_dep_postgresql libpq libpq-fe.h libpq-dev PROCESSHUB_POSTGRESQL)
ph_loaded_library(ph_dep_microhttpd libmicrohttpd microhttpd.h libmicrohttpd-dev PROCESSHUB_GATEWAY PROCESSHUB_TOOLS)
ph_loaded_library(ph_dep_curl libcurl curl/curl.h libcurl4-openssl-dev PROCESSHUB_OTLP)

find_path(cppzmq_header_dir zmq.hpp REQUIRED)  # cppzmq: one header on top of libzmq
mark_as_advanced(cppzmq_header_dir)
set_property(TARGET ph_dep_zmq APPEND PROPERTY INTERFACE_INCLUDE_DIRECTORIES "${cppzmq_header_dir}")
