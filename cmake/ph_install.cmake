# What `cmake --install` puts where, and how other projects find it: find_package(processhub) and processhub.pc.
# The components are the Debian packages of ph_packages.cmake.
# What the demo does not build is OPTIONAL, so that its build folder can be installed.
include(CMakePackageConfigHelpers)
set(ph_config_dir "${CMAKE_INSTALL_LIBDIR}/cmake/processhub")

# ---- library: what programs need to run
install(TARGETS processhub EXPORT processhub-targets
  LIBRARY DESTINATION "${CMAKE_INSTALL_LIBDIR}" COMPONENT library NAMELINK_COMPONENT development
  INCLUDES DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}")
install(TARGETS processhub-report RUNTIME DESTINATION "${CMAKE_INSTALL_LIBDIR}/${ph_reporter_folder}" COMPONENT library)

# ---- development: headers, the test kit, and what finds them
install(TARGETS processhub_testing EXPORT processhub-testing-targets
  LIBRARY DESTINATION "${CMAKE_INSTALL_LIBDIR}" COMPONENT development OPTIONAL
  INCLUDES DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}")
install(DIRECTORY "${PROJECT_SOURCE_DIR}/core/include/" DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}"
  COMPONENT development FILES_MATCHING PATTERN "*.hpp")
install(EXPORT processhub-targets NAMESPACE processhub:: DESTINATION "${ph_config_dir}" COMPONENT development)
install(EXPORT processhub-testing-targets NAMESPACE processhub:: DESTINATION "${ph_config_dir}" COMPONENT development)
configure_package_config_file("${PROJECT_SOURCE_DIR}/cmake/processhub-config.cmake.in"
  "${PROJECT_BINARY_DIR}/package/processhub-config.cmake" INSTALL_DESTINATION "${ph_config_dir}"
  PATH_VARS CMAKE_INSTALL_LIBDIR)
# Before 1.0 a minor version may change the interface.
write_basic_package_version_file("${PROJECT_BINARY_DIR}/package/processhub-config-version.cmake"
  COMPATIBILITY AnyNewerVersion)  # source code stays compatible; the soname guards the binary interface
install(FILES
  "${PROJECT_BINARY_DIR}/package/processhub-config.cmake"
  "${PROJECT_BINARY_DIR}/package/processhub-config-version.cmake"
  "${PROJECT_SOURCE_DIR}/cmake/Findph_msgpack.cmake"
  DESTINATION "${ph_config_dir}" COMPONENT development)
file(RELATIVE_PATH ph_pc_to_prefix "/${CMAKE_INSTALL_LIBDIR}/pkgconfig" "/")
configure_file("${PROJECT_SOURCE_DIR}/cmake/processhub.pc.in" "${PROJECT_BINARY_DIR}/package/processhub.pc" @ONLY)
install(FILES "${PROJECT_BINARY_DIR}/package/processhub.pc"
  DESTINATION "${CMAKE_INSTALL_LIBDIR}/pkgconfig" COMPONENT development)

# ---- programs: for those who run a cluster
set(ph_programs "")
if(PROCESSHUB_TOOLS)
  set(ph_programs hubd hubctl zmq-monitor)
  install(TARGETS hubd hubctl RUNTIME DESTINATION "${CMAKE_INSTALL_BINDIR}" COMPONENT programs)
  install(TARGETS zmq-monitor RUNTIME DESTINATION "${CMAKE_INSTALL_BINDIR}" COMPONENT programs OPTIONAL)
endif()

# The manual pages say what --help says. Without help2man there are none; with a sanitizer the programs may not start.
find_program(ph_help2man help2man)
mark_as_advanced(ph_help2man)
if(ph_help2man AND ph_programs AND NOT PROCESSHUB_SANITIZE)
  set(manuals "")
  file(MAKE_DIRECTORY "${PROJECT_BINARY_DIR}/package/man")
  foreach(program IN LISTS ph_programs)
    set(manual "${PROJECT_BINARY_DIR}/package/man/${program}.1")
    add_custom_command(OUTPUT "${manual}" DEPENDS ${program} VERBATIM
      COMMAND "${ph_help2man}" --no-info "--name=${PROJECT_DESCRIPTION}" "--output=${manual}" "$<TARGET_FILE:${program}>")
    list(APPEND manuals "${manual}")
  endforeach()
  add_custom_target(manuals ALL DEPENDS ${manuals})
  install(FILES ${manuals} DESTINATION "${CMAKE_INSTALL_MANDIR}/man1" COMPONENT programs OPTIONAL)
elseif(PROCESSHUB_TESTS)
  add_custom_target(manuals)  # for the tests that install
endif()

file(GLOB units CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/tools/*/*.service")
install(FILES ${units} DESTINATION lib/systemd/system COMPONENT programs)

# tools/PROGRAM/completion has a file for each shell, which its name tells: PROGRAM.fish, _PROGRAM or PROGRAM.zsh; else bash.
file(GLOB completions CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/tools/*/completion/*")
foreach(file IN LISTS completions)
  string(REGEX REPLACE ".*/([^/]+)/completion/([^/]+)$" "\\1;\\2" parts "${file}")
  list(GET parts 0 program)
  list(GET parts 1 name)
  if(name MATCHES "fish")
    set(place "fish/vendor_completions.d/${program}.fish")
  elseif(name MATCHES "^_|zsh")
    set(place "zsh/vendor-completions/_${program}")
  else()
    set(place "bash-completion/completions/${program}")
  endif()
  cmake_path(GET place PARENT_PATH folder)
  cmake_path(GET place FILENAME name)
  install(FILES "${file}" DESTINATION "${CMAKE_INSTALL_DATADIR}/${folder}" RENAME "${name}" COMPONENT programs)
endforeach()

install(FILES "${PROJECT_SOURCE_DIR}/docs/operations/alerts.yml" "${PROJECT_SOURCE_DIR}/docs/operations/dashboard.json"
  DESTINATION "${CMAKE_INSTALL_DATADIR}/processhub" COMPONENT programs)
install(DIRECTORY "${PROJECT_SOURCE_DIR}/tools/python/processhub"
  DESTINATION "${CMAKE_INSTALL_DATADIR}/processhub/python" COMPONENT programs PATTERN __pycache__ EXCLUDE)
install(FILES "${PROJECT_SOURCE_DIR}/tools/python/processhub_session.py"
  "${PROJECT_SOURCE_DIR}/tools/python/processhub_shared.py" "${PROJECT_SOURCE_DIR}/tools/python/processhub_dispatch.py"
  DESTINATION "${CMAKE_INSTALL_DATADIR}/processhub/python" COMPONENT programs)
install(FILES "${PROJECT_SOURCE_DIR}/LICENSE" "${PROJECT_SOURCE_DIR}/CHANGELOG.md" "${PROJECT_SOURCE_DIR}/README.md"
  DESTINATION "${CMAKE_INSTALL_DOCDIR}" COMPONENT programs)
# Side by side as in the source, because the pages link to the examples. A reader may have made keys there.
install(DIRECTORY "${PROJECT_SOURCE_DIR}/docs" "${PROJECT_SOURCE_DIR}/examples"
  DESTINATION "${CMAKE_INSTALL_DOCDIR}" COMPONENT programs PATTERN CMakeLists.txt EXCLUDE PATTERN *.key EXCLUDE)

if(PROJECT_IS_TOP_LEVEL)
  include(ph_packages)
endif()
