ph_library(ph_core
  GLOBS *.cpp EXCEPT ${ph_omitted_sources}
  PUBLIC msgpackc-cxx
  PRIVATE fmt::fmt spdlog::spdlog ph_dep_xxhash ph_dep_sqlite ph_dep_postgresql Boost::program_options nlohmann_json::nlohmann_json
          absl::flat_hash_map absl::flat_hash_set absl::symbolize Threads::Threads ${CMAKE_DL_LIBS})
target_include_directories(ph_core PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}/include")
target_compile_definitions(ph_core PUBLIC MSGPACK_NO_BOOST)
target_compile_definitions(ph_core PRIVATE PROCESSHUB_VERSION="${PROJECT_VERSION}"
                                           PROCESSHUB_REPORTER_FOLDER="${ph_reporter_folder}")
# A message looks at two dozen thread-local variables. They are in the static block anyway: runtime/views/read_section.hpp.
target_compile_options(ph_core PRIVATE -ftls-model=initial-exec -fno-semantic-interposition -fno-plt)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  target_compile_options(ph_core PRIVATE -mprfchw)  # else base/prefetch.hpp only asks to read
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13)
  target_compile_definitions(ph_core PRIVATE XXH_NO_INLINE_HINTS=1)  # at -Og, the forced inlining of xxHash is an error
endif()
ph_compile_for_size(ph_core "^(config|runtime/(admin|crash|operate)|protocol/quorum)/|^api/(masking|msgpack_json|schemas)")
