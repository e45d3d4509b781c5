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
ph_pkg_config_library(ph_dep_postgresql libpq libpq-fe.h)
ph_pkg_config_library(ph_dep_microhttpd libmicrohttpd microhttpd.h)
ph_pkg_config_library(ph_dep_curl libcurl curl/curl.h)

find_path(cppzmq_header_dir zmq.hpp REQUIRED)  # cppzmq: one header on top of libzmq
mark_as_advanced(cppzmq_header_dir)
set_property(TARGET ph_dep_zmq APPEND PROPERTY INTERFACE_INCLUDE_DIRECTORIES "${cppzmq_header_dir}")
