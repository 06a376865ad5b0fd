# librdkafka, as built by ./dev compat install; bench uses the same target.
set(LIBRDKAFKA_DIR ${CMAKE_SOURCE_DIR}/build/librdkafka/librdkafka CACHE PATH "A built source tree of librdkafka")
if(NOT EXISTS ${LIBRDKAFKA_DIR}/src-cpp/librdkafka++.so.1)
  message(FATAL_ERROR "librdkafka is not built in ${LIBRDKAFKA_DIR}; ./dev compat install does that")
endif()
add_library(rdkafka SHARED IMPORTED GLOBAL)
set_target_properties(rdkafka PROPERTIES
  IMPORTED_LOCATION ${LIBRDKAFKA_DIR}/src/librdkafka.so.1
  INTERFACE_INCLUDE_DIRECTORIES ${LIBRDKAFKA_DIR}/src)
add_library(rdkafka++ SHARED IMPORTED GLOBAL)
set_target_properties(rdkafka++ PROPERTIES
  IMPORTED_LOCATION ${LIBRDKAFKA_DIR}/src-cpp/librdkafka++.so.1
  INTERFACE_INCLUDE_DIRECTORIES ${LIBRDKAFKA_DIR}/src-cpp
  INTERFACE_LINK_LIBRARIES rdkafka)

file(GLOB sources CONFIGURE_DEPENDS clients/*.cc)
add_executable(compat_tests ${sources})
target_link_libraries(compat_tests PRIVATE common rdkafka++ GTest::gtest GTest::gmock GTest::gtest_main)
target_compile_definitions(compat_tests PRIVATE
  BARNABAS_BINARY="${CMAKE_BINARY_DIR}/barnabas" BARNABAS_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
barnabas_precompile(compat_tests tests.h)

# The librdkafka clients of ./dev compat verifier; its Java clients are a separate program.
add_executable(compat_workload verifier/workload.cc)
target_link_libraries(compat_workload PRIVATE rdkafka Threads::Threads)
