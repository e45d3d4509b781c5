# Installs the tree and builds a stranger's project against it, with CMake and with pkg-config.
# Not with sanitizers: the stranger would need their flags.
if(NOT PROCESSHUB_SANITIZE)
  add_test(NAME package/an_outside_project_builds_and_runs
    COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/run.sh"
      "${PROJECT_BINARY_DIR}" "${CMAKE_CURRENT_SOURCE_DIR}/consumer" "${CMAKE_COMMAND}" "${CMAKE_CXX_COMPILER}"
      "${CMAKE_INSTALL_LIBDIR}" "${PROJECT_VERSION}")
  set_tests_properties(package/an_outside_project_builds_and_runs PROPERTIES LABELS package TIMEOUT 300 PROCESSORS 2 COST 60)

  add_test(NAME package/it_is_a_good_part_of_another_project
    COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/subproject.sh"
      "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}/package/subproject" "${CMAKE_COMMAND}" "${CMAKE_CXX_COMPILER}")
  set_tests_properties(package/it_is_a_good_part_of_another_project PROPERTIES LABELS package TIMEOUT 120 PROCESSORS 2)

  if(NOT CMAKE_BUILD_TYPE STREQUAL "Dev")
    add_test(NAME package/debian_packages_hold_what_they_should
      COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/debian.sh"
        "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}" "${CMAKE_CPACK_COMMAND}" "${PROJECT_VERSION}")
    set_tests_properties(package/debian_packages_hold_what_they_should PROPERTIES LABELS package TIMEOUT 600
      SKIP_RETURN_CODE 77)
  endif()

  add_test(NAME package/optional_libraries_are_loaded_on_demand
    COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/optional_libraries.sh" "${PROJECT_BINARY_DIR}")
  set_tests_properties(package/optional_libraries_are_loaded_on_demand PROPERTIES LABELS package TIMEOUT 120)

  add_test(NAME package/unfit_libraries_are_refused_until_they_are_replaced
    COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/unfit_libraries.sh" "${PROJECT_SOURCE_DIR}" "${CMAKE_COMMAND}" "${CMAKE_CXX_COMPILER}")
  set_tests_properties(package/unfit_libraries_are_refused_until_they_are_replaced PROPERTIES LABELS package TIMEOUT 120)

  add_test(NAME package/python_client_is_installed_by_pip
    COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/python.sh" "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}")
  add_test(NAME package/there_is_one_version_number
    COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/version.sh" "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}" "${PROJECT_VERSION}")
  set_tests_properties(package/python_client_is_installed_by_pip package/there_is_one_version_number
    PROPERTIES LABELS package TIMEOUT 120 SKIP_RETURN_CODE 77)

  if(CMAKE_BUILD_TYPE MATCHES "^(Release|Dev)$" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    add_test(NAME package/the_soname_changes_with_the_interface
      COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/abi.sh" "${PROJECT_BINARY_DIR}")
    add_test(NAME package/the_soname_changes_with_the_layout
      COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/layout.py" "${PROJECT_SOURCE_DIR}" "${CMAKE_CXX_COMPILER}")
    set_tests_properties(package/the_soname_changes_with_the_interface package/the_soname_changes_with_the_layout
      PROPERTIES LABELS package TIMEOUT 180 SKIP_RETURN_CODE 77)
  endif()
endif()
