# The only example that needs more than the library: protobuf, and the headers of Boost.Asio and Beast.
find_package(Protobuf QUIET)
if(NOT Protobuf_FOUND OR NOT TARGET protobuf::protoc)
  message(STATUS "The example devices is left out: it needs protobuf and protoc")
  foreach(name devices devices_threads)  # `tools/dev test` installs protobuf if it finds these among its tests
    if(PROCESSHUB_TESTS)
      add_test(NAME examples/${name} COMMAND "${CMAKE_COMMAND}" -E echo "skipped: no protobuf")
      set_tests_properties(examples/${name} PROPERTIES LABELS examples SKIP_REGULAR_EXPRESSION skipped)
    endif()
  endforeach()
  return()
endif()
set(CMAKE_UNITY_BUILD OFF)

add_library(example_devices_proto STATIC devices.proto)
protobuf_generate(TARGET example_devices_proto)
target_include_directories(example_devices_proto SYSTEM PUBLIC "${CMAKE_CURRENT_BINARY_DIR}")
target_link_libraries(example_devices_proto PUBLIC protobuf::libprotobuf)

add_library(example_devices_parts STATIC device.cpp http_client.cpp server.cpp)
target_link_libraries(example_devices_parts
  PUBLIC processhub::processhub example_devices_proto Boost::headers Threads::Threads PRIVATE ph_build_options)
# g++ 12 misreads the operator new of Asio's coroutines.
target_compile_options(example_devices_parts PUBLIC ${ph_asio_options} $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>)

add_executable(example_devices main.cpp)
target_link_libraries(example_devices PRIVATE ph_build_options example_devices_parts)

if(PROCESSHUB_TESTS)
  add_executable(example_devices_test device_test.cpp)
  target_link_libraries(example_devices_test PRIVATE processhub::testing)
  add_executable(example_devices_threads_test threads_test.cpp)
  foreach(name devices devices_threads)
    target_link_libraries(example_${name}_test PRIVATE ph_build_options example_devices_parts doctest::doctest)
    target_compile_options(example_${name}_test PRIVATE -O0)
    add_test(NAME examples/${name} COMMAND example_${name}_test)
    set_tests_properties(examples/${name} PROPERTIES LABELS examples TIMEOUT 120)
  endforeach()
  set_tests_properties(examples/devices_threads PROPERTIES LABELS "examples;threads"
    ENVIRONMENT "TSAN_OPTIONS=suppressions=${PROJECT_SOURCE_DIR}/cmake/tsan.supp:halt_on_error=1")
endif()
