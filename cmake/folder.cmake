# barnabas_precompile(<target> <header in cmake/precompiled>): precompiles the header for the target. For ccache, it
# also writes the text of the header, with all that it includes.
function(barnabas_precompile target header)
  set(header ${CMAKE_SOURCE_DIR}/cmake/precompiled/${header})
  target_precompile_headers(${target} PRIVATE ${header})
  if(NOT BARNABAS_SHARED_CACHE)
    return()
  endif()
  set(text ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir/cmake_pch.hxx.pch.sum)
  add_custom_command(OUTPUT ${text} DEPFILE ${text}.d VERBATIM
    COMMAND ${CMAKE_CXX_COMPILER} ${CMAKE_CXX23_STANDARD_COMPILE_OPTION} -x c++-header -E -P -dD -I${CMAKE_SOURCE_DIR}
            -I${CMAKE_BINARY_DIR}/generated -MD -MF ${text}.d -MT ${text} -o ${text} ${header})
  target_sources(${target} PRIVATE ${text})
endfunction()

# barnabas_test_code(<target>): optimizing tests takes much longer than running them.
function(barnabas_test_code target)
  target_link_libraries(${target} PRIVATE GTest::gtest GTest::gmock)
  target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-O0> $<$<CONFIG:Release>:-Wp,-U_FORTIFY_SOURCE>)
endfunction()

# barnabas_shared_header(<name> <header in cmake/precompiled>): a precompiled header that targets can reuse.
function(barnabas_shared_header name header)
  add_library(${name} OBJECT ${CMAKE_SOURCE_DIR}/cmake/precompiled/empty.cc)
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}/generated)
  target_link_libraries(${name} PRIVATE Threads::Threads)
  if(name MATCHES "_tests$")
    barnabas_test_code(${name})
  endif()
  barnabas_precompile(${name} ${header})
endfunction()

barnabas_shared_header(precompiled standard.h)
if(BARNABAS_TESTS)
  barnabas_shared_header(precompiled_tests tests.h)
endif()

# barnabas_use_header(<target> <default>): in a unity build, a target with a header of its own in cmake/precompiled gets
# that one. Other builds take the default, so that a changed header rebuilds only the files that include it.
function(barnabas_use_header target default)
  if(NOT BARNABAS_UNITY OR NOT EXISTS ${CMAKE_SOURCE_DIR}/cmake/precompiled/${target}.h)
    target_precompile_headers(${target} REUSE_FROM ${default})
    return()
  endif()
  barnabas_shared_header(precompiled_${target} ${target}.h)
  add_dependencies(precompiled_${target} protocol_generated)
  barnabas_cache_by_bytes(precompiled_${target})
  target_precompile_headers(${target} REUSE_FROM precompiled_${target})
  if(target IN_LIST BARNABAS_COLD_FOLDERS)
    target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-O1>)
    target_compile_options(precompiled_${target} PRIVATE $<$<CONFIG:Release>:-O1>)
  endif()
endfunction()

# No request of a client passes through these folders, and -O1 takes a third less time than -O2. Each needs a header of
# its own, because g++ stores the level in it.
set(BARNABAS_COLD_FOLDERS admin apps node proxy_http tools)

# barnabas_folder(NAME <folder> [NEEDS <targets>...])
#   Builds a folder of the project as a static library: every .cc below it except those in tests/, fuzz/ and main/, and
#   in folders with a CMakeLists.txt of their own.
#   Builds the tests in <folder>/tests as the program <folder>_tests; ctest runs each test separately.
function(barnabas_folder)
  cmake_parse_arguments(ARG "" "NAME" "NEEDS" ${ARGN})
  barnabas_sources(sources)
  list(FILTER sources EXCLUDE REGEX "(^|/)(tests|fuzz|main)/")
  add_library(${ARG_NAME} STATIC ${sources})
  target_include_directories(${ARG_NAME} PUBLIC ${CMAKE_SOURCE_DIR})
  target_link_libraries(${ARG_NAME} PUBLIC ${ARG_NEEDS} Threads::Threads)
  barnabas_use_header(${ARG_NAME} precompiled)
  if(CMAKE_CXX_COMPILER_ID STREQUAL Clang) # checks the attributes of common/mutex.h, as ./dev locks does
    target_compile_options(${ARG_NAME} PRIVATE -Werror=thread-safety -Werror=thread-safety-beta)
  endif()
  barnabas_folder_tests(${ARG_NAME})
endfunction()

# Lists every .cc below the current folder, without those of inner folders that have a CMakeLists.txt.
function(barnabas_sources result)
  # Relative paths, so that the filters do not depend on the location of the checkout.
  file(GLOB_RECURSE found CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
  file(GLOB inner RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt)
  foreach(list_file ${inner})
    cmake_path(GET list_file PARENT_PATH folder)
    list(FILTER found EXCLUDE REGEX "^${folder}/")
  endforeach()
  set(${result} ${found} PARENT_SCOPE)
endfunction()

# Compiles the files of a directory as one translation unit, because most of a file's compile time goes into headers
# that it shares with its neighbors. Directories with more than 18 files are divided by first letter, so that a new
# file does not move others. cmake/compiled_alone.txt lists files whose unnamed namespace has a name that a neighbor
# uses, too; cmake/unity.h lists the names that every file may use.
function(barnabas_unity target)
  file(STRINGS ${CMAKE_SOURCE_DIR}/cmake/compiled_alone.txt alone REGEX "^[^#]")
  list(TRANSFORM alone PREPEND ${CMAKE_SOURCE_DIR}/)
  get_target_property(sources ${target} SOURCES)
  get_target_property(folder ${target} SOURCE_DIR)
  set(directories "")
  foreach(source ${sources})
    cmake_path(GET source PARENT_PATH directory)
    string(REPLACE "${CMAKE_BINARY_DIR}" "" directory "${directory}") # its path may contain anything
    list(APPEND directories "in_${directory}")
  endforeach()
  foreach(source directory IN ZIP_LISTS sources directories)
    set(neighbours ${directories})
    list(FILTER neighbours INCLUDE REGEX "^${directory}$")
    list(LENGTH neighbours count)
    if(count GREATER 18)
      cmake_path(GET source FILENAME name)
      string(SUBSTRING ${name} 0 1 letter)
      string(APPEND directory "/${letter}")
    endif()
    string(MAKE_C_IDENTIFIER ${directory} group)
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${folder})
    if(source IN_LIST alone)
      continue()
    endif()
    set_source_files_properties(${source} TARGET_DIRECTORY ${target} PROPERTIES UNITY_GROUP ${group})
  endforeach()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP
                        UNITY_BUILD_UNIQUE_ID BARNABAS_FILE
                        UNITY_BUILD_CODE_BEFORE_INCLUDE "#include \"cmake/unity.h\"")
endfunction()

# Builds the tests of a folder.
function(barnabas_folder_tests folder)
  if(NOT BARNABAS_TESTS)
    return()
  endif()
  barnabas_sources(tests)
  list(FILTER tests INCLUDE REGEX "(^|/)tests/")
  if(NOT tests)
    return()
  endif()
  include(GoogleTest)
  add_executable(${folder}_tests ${tests})
  target_link_libraries(${folder}_tests PRIVATE ${folder})
  barnabas_test_code(${folder}_tests)
  target_link_libraries(${folder}_tests PRIVATE GTest::gtest_main)
  barnabas_use_header(${folder}_tests precompiled_tests)
  gtest_discover_tests(${folder}_tests WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} DISCOVERY_TIMEOUT 120
                       PROPERTIES TIMEOUT 300)
endfunction()

# barnabas_fuzzers(<folder> [libraries...]): builds each <folder>/fuzz/NAME.cc as the program fuzz_NAME.
function(barnabas_fuzzers folder)
  if(NOT BARNABAS_FUZZ)
    return()
  endif()
  file(GLOB programs CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/*.cc)
  foreach(program ${programs})
    get_filename_component(name ${program} NAME_WE)
    add_executable(fuzz_${name} ${program})
    target_link_libraries(fuzz_${name} PRIVATE ${folder} ${ARGN})
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  endforeach()
endfunction()
