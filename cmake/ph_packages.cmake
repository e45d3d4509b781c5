# The Debian packages that `tools/dev package` writes: one for each component of ph_install.cmake.
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_CONTACT "ProcessHub <processhub@localhost>")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_COMPONENTS_ALL library development programs)
set(CPACK_DEB_COMPONENT_INSTALL ON)

set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_COMPRESSION_TYPE zstd)
set(CPACK_DEBIAN_ENABLE_COMPONENT_DEPENDS ON)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS "${PROJECT_BINARY_DIR}")  # where the programs find our own library

set(CPACK_COMPONENT_LIBRARY_DESCRIPTION "${PROJECT_DESCRIPTION}: shared library")
set(CPACK_DEBIAN_LIBRARY_PACKAGE_NAME "libprocesshub${ph_soversion}")
set(CPACK_DEBIAN_LIBRARY_PACKAGE_SECTION libs)
# dpkg-shlibdeps does not see the libraries that are loaded at run time.
set(CPACK_DEBIAN_LIBRARY_PACKAGE_DEPENDS "libpq5, libmicrohttpd12, libcurl4")
set(CPACK_DEBIAN_LIBRARY_DEBUGINFO_PACKAGE ON)

set(CPACK_COMPONENT_DEVELOPMENT_DESCRIPTION "${PROJECT_DESCRIPTION}: headers and test kit")
set(CPACK_COMPONENT_DEVELOPMENT_DEPENDS library)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_NAME libprocesshub-dev)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS libmsgpack-cxx-dev)
set(CPACK_DEBIAN_DEVELOPMENT_DEBUGINFO_PACKAGE ON)

set(CPACK_COMPONENT_PROGRAMS_DESCRIPTION "${PROJECT_DESCRIPTION}: hubd, hubctl and zmq-monitor")
set(CPACK_COMPONENT_PROGRAMS_DEPENDS library)
set(CPACK_DEBIAN_PROGRAMS_PACKAGE_DEPENDS procps)  # /bin/kill, by which the unit reloads
set(CPACK_DEBIAN_PROGRAMS_PACKAGE_NAME processhub)
set(CPACK_DEBIAN_PROGRAMS_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_PROGRAMS_DEBUGINFO_PACKAGE ON)

# A compiler that is newer than the system brings its own libstdc++, which no package of the system provides.
execute_process(COMMAND "${CMAKE_CXX_COMPILER}" -print-file-name=libstdc++.so.6
  OUTPUT_VARIABLE ph_runtime OUTPUT_STRIP_TRAILING_WHITESPACE)
file(REAL_PATH "${ph_runtime}" ph_runtime)
if(PROCESSHUB_TOOLS AND EXISTS "${ph_runtime}" AND NOT ph_runtime MATCHES "^(/usr)?/lib")
  # CPack cannot move its symbols into the debug package, because it may have no build id.
  set(ph_stripped_runtime "${PROJECT_BINARY_DIR}/package/libstdc++.so.6")
  execute_process(COMMAND "${CMAKE_STRIP}" -o "${ph_stripped_runtime}" "${ph_runtime}" COMMAND_ERROR_IS_FATAL ANY)
  install(FILES "${ph_stripped_runtime}" DESTINATION "${CMAKE_INSTALL_LIBDIR}/${ph_reporter_folder}"
    COMPONENT library EXCLUDE_FROM_ALL)
endif()
include(CPack)
