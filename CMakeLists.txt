cmake_minimum_required(VERSION 3.25)
project(barnabas VERSION 0.1.0 LANGUAGES C CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

option(BARNABAS_TESTS "Build the tests of every folder" ON)
option(BARNABAS_COMPAT "Build what drives the broker through librdkafka: compat-tests and bench" OFF)
option(BARNABAS_UNITY "Compile the files of a directory together: faster for a whole build, slower after an edit"
       $ENV{BARNABAS_UNITY})
option(BARNABAS_FUZZ "Build the fuzzers of every folder; wants clang" OFF)

include(cmake/toolchain.cmake)
include(cmake/dependencies.cmake)
include(cmake/folder.cmake)

enable_testing()

# A folder comes after those that it includes. cmake/floors.txt lists what each may include, and a
# test checks every #include.
foreach(folder common records protocol network http storage simulation controller security api client coordinators
        broker coordinators/simulation proxy admin tools apps)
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
if(BARNABAS_UNITY)
  foreach(library common records protocol network http storage simulation controller security api client coordinators
          broker coordinators_simulation proxy admin tools apps)
    foreach(target ${library} ${library}_tests)
      if(TARGET ${target})
        barnabas_unity(${target})
      endif()
    endforeach()
  endforeach()
  if(TARGET protocol_testing)
    barnabas_unity(protocol_testing)
  endif()
endif()
if(BARNABAS_TESTS)
  add_subdirectory(tests)
endif()
