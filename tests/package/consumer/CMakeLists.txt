cmake_minimum_required(VERSION 3.25)
project(consumer LANGUAGES CXX)
find_package(processhub ${WANTED_VERSION} REQUIRED COMPONENTS testing)
add_executable(consumer main.cpp)
target_compile_options(consumer PRIVATE -Wall -Wextra -Werror)
target_link_libraries(consumer PRIVATE processhub::processhub)

add_executable(worker_test worker_test.cpp)
target_compile_options(worker_test PRIVATE -Wall -Wextra -Werror)
target_link_libraries(worker_test PRIVATE processhub::testing)

add_executable(calling calling.cpp only_calls.cpp)
target_compile_options(calling PRIVATE -Wall -Wextra -Werror -O2)
target_link_libraries(calling PRIVATE processhub::processhub)
