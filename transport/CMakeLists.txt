ph_library(ph_zmq GLOBS zmq/*.cpp PUBLIC ph_core PRIVATE ph_dep_zmq fmt::fmt Threads::Threads)
ph_library(ph_sim GLOBS sim/*.cpp PUBLIC ph_core ph_strategies PRIVATE fmt::fmt)
# The one part that knows all others but the simulator: Hub::start(config, types).
ph_library(ph_assembly GLOBS assembly/*.cpp PUBLIC ph_core PRIVATE ph_strategies ph_zmq fmt::fmt nlohmann_json::nlohmann_json
           Threads::Threads)
# Started by a crashing node. It links the static parts, so that the shared library can depend on it: whoever builds
# only a program of their own gets the reporter, too.
ph_executable(processhub-report SOURCES reporter/main.cpp LIBS ph_assembly ph_zmq ph_strategies ph_core)
