# Every folder with sources is one program named like the folder, but those that have a CMakeLists.txt.
# hubd and hub-bench stand on the shared library, because plugins must find the same symbols in it;
# the others link the parts they need.
set(ph_tool_libs fmt::fmt Boost::program_options nlohmann_json::nlohmann_json)
set(ph_tool_libs_hubd processhub ph_dep_prometheus ph_http)
set(ph_tool_libs_hub-bench processhub ph_dep_zmq ph_dep_sqlite ph_dep_postgresql_linked)
set(ph_tool_libs_hub-sim ph_sim ph_strategies ph_core)
set(ph_tool_libs_zmq-monitor hubctl_parts ph_dep_ncurses ph_http ph_assembly ph_zmq ph_strategies ph_core)
set(ph_tool_libs_hub-reference hubctl_parts ph_assembly ph_zmq ph_strategies ph_core)
set(ph_tool_libs_default ph_assembly ph_zmq ph_strategies ph_core)

# Of these, everything but main.cpp is a library, which tests and other tools link.
set(ph_tools_with_parts hubctl hub-sim zmq-monitor)

# The page of zmq-monitor is part of the program.
set(ph_web_page "${CMAKE_CURRENT_BINARY_DIR}/web_page.cpp")
file(GLOB ph_web_files CONFIGURE_DEPENDS "zmq-monitor/web/page/*")
add_custom_command(OUTPUT "${ph_web_page}"
  COMMAND "${CMAKE_COMMAND}" -D "from=${CMAKE_CURRENT_SOURCE_DIR}/zmq-monitor/web/page" -D "to=${ph_web_page}"
          -P "${PROJECT_SOURCE_DIR}/cmake/embed_page.cmake"
  DEPENDS ${ph_web_files} "${PROJECT_SOURCE_DIR}/cmake/embed_page.cmake")
set(ph_tool_sources_zmq-monitor "${ph_web_page}")

ph_subfolders(tools)
if(NOT PROCESSHUB_POSTGRESQL)
  list(REMOVE_ITEM tools hub-bench)  # its floors use libpq
endif()
foreach(tool IN LISTS tools)
  if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${tool}/CMakeLists.txt")
    add_subdirectory(${tool})
    continue()
  endif()
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS "${tool}/*.cpp")
  if(NOT sources)
    continue()
  endif()
  set(libs ${ph_tool_libs_default})
  if(DEFINED ph_tool_libs_${tool})
    set(libs ${ph_tool_libs_${tool}})
  endif()
  set(main_source ${sources})
  list(FILTER main_source INCLUDE REGEX "/main\\.cpp$")
  list(REMOVE_ITEM sources ${main_source})
  if(tool IN_LIST ph_tools_with_parts)
    ph_library(${tool}_parts GLOBS ${sources} PUBLIC ${libs} ${ph_tool_libs} ${CMAKE_DL_LIBS})
    target_sources(${tool}_parts PRIVATE ${ph_tool_sources_${tool}})
    target_compile_definitions(${tool}_parts PRIVATE PROCESSHUB_VERSION="${PROJECT_VERSION}")
    list(PREPEND libs ${tool}_parts)
    set(sources "")
  endif()
  ph_executable(${tool} SOURCES ${sources} ${main_source} LIBS ${libs} ${ph_tool_libs} ${CMAKE_DL_LIBS})
  target_compile_definitions(${tool} PRIVATE PROCESSHUB_VERSION="${PROJECT_VERSION}")
endforeach()

# In a unity build g++ takes each source for a header, and warns about coroutines with variables of local types.
target_compile_options(hub-sim_parts PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
