ph_library(ph_zmq GLOBS zmq/*.cpp PUBLIC ph_core PRIVATE ph_dep_zmq fmt::fmt Threads::Threads)
ph_library(ph_sim GLOBS sim/*.cpp PUBLIC ph_core ph_strategies PRIVATE fmt::fmt)
if(NOT PROCESSHUB_GATEWAY AND NOT PROCESSHUB_TOOLS)
  list(APPEND ph_omitted_sources "/http/(connection|daemon|epoll_loop)[.]cpp$")  # they need libmicrohttpd
endif()
ph_library(ph_http_base GLOBS http/*.cpp EXCEPT ${ph_omitted_sources} PUBLIC Threads::Threads PRIVATE ph_dep_microhttpd)
target_include_directories(ph_http_base PRIVATE "${PROJECT_SOURCE_DIR}/core/include")
ph_library(ph_gateway GLOBS gateway/*.cpp otlp/*.cpp EXCEPT ${ph_omitted_sources} PUBLIC ph_core
           PRIVATE ph_http_base ph_dep_microhttpd ph_dep_curl fmt::fmt absl::strings absl::time
                   nlohmann_json::nlohmann_json Threads::Threads)
target_compile_definitions(ph_gateway PRIVATE PROCESSHUB_VERSION="${PROJECT_VERSION}")
# The one part that knows all others but the simulator: Hub::start(config, types).
ph_library(ph_assembly GLOBS assembly/*.cpp PUBLIC ph_core PRIVATE ph_gateway ph_strategies ph_zmq fmt::fmt nlohmann_json::nlohmann_json
           Threads::Threads)
target_compile_definitions(ph_assembly PRIVATE ${ph_omitted_macros})
# Started by a crashing node. It links the static parts, so that the shared library can depend on it: whoever builds
# only a program of their own gets the reporter, too.
ph_executable(processhub-report SOURCES reporter/main.cpp LIBS ph_assembly ph_zmq ph_strategies ph_core)
