# What `hub-bench --peers` compares with: one program for each system whose libraries are here. `tools/dev bench --peers`
# installs them.
if(CMAKE_BUILD_TYPE STREQUAL "Dev")  # only optimised programs are compared
  return()
endif()
find_package(PkgConfig QUIET)
pkg_check_modules(ph_grpc QUIET IMPORTED_TARGET grpc++ protobuf)
pkg_check_modules(ph_hiredis QUIET IMPORTED_TARGET hiredis)
find_program(ph_grpc_plugin grpc_cpp_plugin)
find_library(ph_caf_core caf_core)
find_library(ph_caf_io caf_io)
find_library(ph_nats nats)
find_program(ph_nats_server nats-server)
find_program(ph_redis_server redis-check-rdb)
mark_as_advanced(ph_grpc_plugin ph_caf_core ph_caf_io ph_nats ph_nats_server ph_redis_server)

ph_library(ph_peer GLOBS bus.cpp peer.cpp server.cpp ../hub-bench/measure/report.cpp ../hub-bench/measure/own_process.cpp
           PUBLIC nlohmann_json::nlohmann_json PRIVATE fmt::fmt)

function(ph_add_peer name)
  ph_executable(peer-${name} SOURCES ${name}_peer.cpp LIBS ph_peer ${ARGN})
endfunction()

ph_add_peer(processhub processhub)
target_sources(peer-processhub PRIVATE processhub_bus.cpp)
ph_executable(peer-http SOURCES http_peer.cpp LIBS ph_dep_microhttpd_linked)
ph_add_peer(zeromq ph_dep_zmq)
ph_add_peer(bare processhub ph_dep_zmq)
if(ph_hiredis_FOUND AND ph_redis_server)
  ph_add_peer(redis PkgConfig::ph_hiredis)
endif()
if(ph_nats AND ph_nats_server)
  ph_add_peer(nats ${ph_nats})
  target_compile_definitions(peer-nats PRIVATE PH_NATS_SERVER="${ph_nats_server}")
endif()
if(ph_caf_core AND ph_caf_io)
  ph_add_peer(caf ${ph_caf_io} ${ph_caf_core})
endif()
if(ph_grpc_FOUND AND ph_grpc_plugin)
  set(made "${CMAKE_CURRENT_BINARY_DIR}/counter")
  add_custom_command(OUTPUT ${made}.pb.cc ${made}.pb.h ${made}.grpc.pb.cc ${made}.grpc.pb.h
    COMMAND protoc -I "${CMAKE_CURRENT_SOURCE_DIR}" --cpp_out "${CMAKE_CURRENT_BINARY_DIR}"
            --grpc_out "${CMAKE_CURRENT_BINARY_DIR}" "--plugin=protoc-gen-grpc=${ph_grpc_plugin}" counter.proto
    DEPENDS counter.proto)
  add_library(ph_counter_proto STATIC ${made}.pb.cc ${made}.grpc.pb.cc)
  target_include_directories(ph_counter_proto SYSTEM PUBLIC "${CMAKE_CURRENT_BINARY_DIR}")
  target_link_libraries(ph_counter_proto PUBLIC PkgConfig::ph_grpc)
  ph_add_peer(grpc ph_counter_proto)
endif()
