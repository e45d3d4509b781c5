# Helpers for the folders: sources are found by pattern, so adding a file needs no edit of any CMake file.

# ph_library(<name> GLOBS <pattern>... [EXCEPT <regex>...] [PUBLIC <lib>...] [PRIVATE <lib>...])
# A static library that sees the repository root for internal includes ("core/protocol/x.hpp").
# A folder without sources yet still gives a (nearly empty) library, so that others can link it.
function(ph_library name)
  cmake_parse_arguments(arg "" "" "GLOBS;EXCEPT;PUBLIC;PRIVATE" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${arg_GLOBS})
  foreach(pattern IN LISTS arg_EXCEPT)
    list(FILTER sources EXCLUDE REGEX "${pattern}")
  endforeach()
  if(NOT sources)
    set(sources "${CMAKE_CURRENT_BINARY_DIR}/${name}_empty.cpp")
    file(CONFIGURE OUTPUT "${sources}" CONTENT "// No sources in this part yet.\n")
  endif()
  add_library(${name} STATIC ${sources})
  ph_cut_into_units(${name})
  target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}")
  target_link_libraries(${name} PUBLIC ${arg_PUBLIC} PRIVATE ph_build_options ${arg_PRIVATE})
endfunction()

# ph_executable(<name> SOURCES <file>... LIBS <lib>...): an executable that sees the repository root.
function(ph_executable name)
  cmake_parse_arguments(arg "" "" "SOURCES;LIBS" ${ARGN})
  add_executable(${name} ${arg_SOURCES})
  ph_cut_into_units(${name})
  target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/core/include")
  target_link_libraries(${name} PRIVATE ph_build_options ${arg_LIBS} Threads::Threads)
endfunction()

# ph_needs_reporter(<target>): whoever builds the target gets the crash reporter, too. With add_dependencies, Ninja
# would compile none of the target's users before the reporter is linked.
function(ph_needs_reporter name)
  if(CMAKE_GENERATOR MATCHES "Ninja")
    set_property(TARGET ${name} APPEND PROPERTY LINK_DEPENDS "$<TARGET_FILE:processhub-report>")
  else()
    add_dependencies(${name} processhub-report)
  endif()
endfunction()

# ph_subfolders(<out>): the names of the folders directly below the current one.
function(ph_subfolders out)
  file(GLOB entries CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" "${CMAKE_CURRENT_SOURCE_DIR}/*")
  set(folders "")
  foreach(entry IN LISTS entries)
    if(IS_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}/${entry}")
      list(APPEND folders "${entry}")
    endif()
  endforeach()
  set(${out} "${folders}" PARENT_SCOPE)
endfunction()

# ph_compile_for_size(<library> <regex>): sources whose path in the current folder matches. For what no message and no
# start passes through: it is a third smaller then, and sooner compiled.
function(ph_compile_for_size name regex)
  if(PROCESSHUB_SANITIZE OR NOT (CMAKE_BUILD_TYPE STREQUAL "Release" OR PROCESSHUB_RELEASE_LIBRARY))
    return()
  endif()
  get_target_property(sources ${name} SOURCES)
  set(small "")
  foreach(source IN LISTS sources)
    file(RELATIVE_PATH path "${CMAKE_CURRENT_SOURCE_DIR}" "${source}")
    if(path MATCHES "${regex}")
      list(APPEND small "${source}")
    endif()
  endforeach()
  list(REMOVE_ITEM sources ${small})
  add_library(${name}_fast OBJECT ${sources})
  add_library(${name}_small OBJECT ${small})
  foreach(property INCLUDE_DIRECTORIES COMPILE_DEFINITIONS COMPILE_OPTIONS LINK_LIBRARIES)
    set_target_properties(${name}_fast ${name}_small PROPERTIES ${property} "$<TARGET_PROPERTY:${name},${property}>")
  endforeach()
  target_compile_options(${name}_small PRIVATE -Os)
  # In large units, the default budget of GCC is used up before the small functions on the path of a message are inlined.
  target_compile_options(${name}_fast PRIVATE $<$<CXX_COMPILER_ID:GNU>:--param=inline-unit-growth=70>)
  ph_cut_into_units(${name}_fast)
  ph_cut_into_units(${name}_small)
  # In this order: of an inline function the linker keeps the first copy for all, and a small one is slow.
  set_target_properties(${name} PROPERTIES SOURCES "$<TARGET_OBJECTS:${name}_fast>;$<TARGET_OBJECTS:${name}_small>")
endfunction()
