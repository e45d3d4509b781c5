ph_library(ph_http GLOBS *.cpp PUBLIC ph_http_base ph_dep_microhttpd Threads::Threads)
target_include_directories(ph_http PRIVATE "${PROJECT_SOURCE_DIR}/core/include")
