set(BARNABAS_WAY_OUT "See \"Other systems\" in cmake/README.md, or build in a container:\n  docker build -t barnabas .")
if(CMAKE_VERSION VERSION_LESS 3.25)
  message(FATAL_ERROR "The build needs CMake 3.25 or newer (found ${CMAKE_VERSION}).\n${BARNABAS_WAY_OUT}")
endif()
cmake_minimum_required(VERSION 3.25...4.4) # Debian 12, in which the image is built, has 3.25.
# clang compiles the project much faster than g++. CXX in the environment names another compiler.
if(NOT DEFINED ENV{CXX} AND NOT CMAKE_CXX_COMPILER AND NOT CMAKE_TOOLCHAIN_FILE)
  find_program(BARNABAS_CLANG clang++-19)
  if(BARNABAS_CLANG)
    set(CMAKE_CXX_COMPILER ${BARNABAS_CLANG} CACHE FILEPATH "The C++ compiler")
  endif()
endif()
# Without a preset, the program is optimized as in the preset "release".
set(CMAKE_BUILD_TYPE Release CACHE STRING "Release or Debug")
set(CMAKE_CXX_FLAGS_RELEASE -O2 CACHE STRING "The compiler's flags for Release")
project(barnabas VERSION 0.4.0 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

option(BARNABAS_TESTS "Build the tests of every folder" ON)
option(BARNABAS_COMPAT "Build what drives the broker through librdkafka: compat-tests and bench" OFF)
option(BARNABAS_UNITY "Compile a folder's files together: faster for a whole build, slower after an edit" ON)
option(BARNABAS_FUZZ "Build the fuzzers of every folder; wants clang" OFF)

include(cmake/toolchain.cmake)
include(cmake/dependencies.cmake)
include(cmake/folder.cmake)

enable_testing()

# A folder comes after those that it includes. cmake/layers.txt lists what each may include, and a
# test checks every #include.
foreach(folder common records protocol network network/http serde storage storage/remote storage/backup
        storage/simulation controller/planner controller security dispatch client client/registry coordinators broker
        services services/registry proxy proxy/http tools node node/simulation apps)
  if(EXISTS ${CMAKE_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
if(BARNABAS_COMPAT)
  foreach(folder compat-tests bench)
    if(EXISTS ${CMAKE_SOURCE_DIR}/${folder}/CMakeLists.txt)
      add_subdirectory(${folder})
    endif()
  endforeach()
endif()
if(BARNABAS_TESTS)
  add_subdirectory(dev.d/checks)
endif()
