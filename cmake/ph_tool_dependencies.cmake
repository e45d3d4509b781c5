# What only the programs need from outside.

# For hubd alone. Their own package files ask for what only its parts that push need.
find_path(ph_prometheus_header_dir prometheus/text_serializer.h)
find_library(ph_prometheus_core prometheus-cpp-core)
mark_as_advanced(ph_prometheus_header_dir ph_prometheus_core)
ph_require(ph_prometheus_header_dir prometheus-cpp prometheus-cpp-dev ", or configure with -DPROCESSHUB_TOOLS=OFF")
add_library(ph_dep_prometheus INTERFACE IMPORTED GLOBAL)
set_target_properties(ph_dep_prometheus PROPERTIES
  INTERFACE_INCLUDE_DIRECTORIES "${ph_prometheus_header_dir}"
  INTERFACE_LINK_LIBRARIES "${ph_prometheus_core}")

# For zmq-monitor alone; the wide one shows names that are not ASCII.
find_path(ph_ncurses_header_dir ncurses.h)
find_library(ph_ncurses_library ncursesw)
mark_as_advanced(ph_ncurses_header_dir ph_ncurses_library)
ph_require(ph_ncurses_library ncursesw libncurses-dev ", or configure with -DPROCESSHUB_TOOLS=OFF")
add_library(ph_dep_ncurses INTERFACE IMPORTED GLOBAL)
set_target_properties(ph_dep_ncurses PROPERTIES
  INTERFACE_INCLUDE_DIRECTORIES "${ph_ncurses_header_dir}"
  INTERFACE_LINK_LIBRARIES "${ph_ncurses_library}")
