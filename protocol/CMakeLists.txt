# The codec is generated at build time from the schemas.
set(generated_root ${CMAKE_BINARY_DIR}/generated)
file(GLOB schema_inputs CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/schemas/*
     ${CMAKE_CURRENT_SOURCE_DIR}/generator/*.py)
set(generate ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/generator/generate.py
    ${CMAKE_CURRENT_SOURCE_DIR}/schemas ${generated_root})
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${schema_inputs})
execute_process(COMMAND ${generate} --list ${generated_root}/list.txt COMMAND_ERROR_IS_FATAL ANY)
file(STRINGS ${generated_root}/list.txt generated_files)
list(TRANSFORM generated_files PREPEND ${generated_root}/)
add_custom_command(OUTPUT ${generated_files} COMMAND ${generate} DEPENDS ${schema_inputs}
                   COMMENT "Generating the codec from protocol/schemas" VERBATIM)
add_custom_target(protocol_generated DEPENDS ${generated_files})

barnabas_folder(NAME protocol NEEDS common)
add_dependencies(protocol protocol_generated)
target_include_directories(protocol PUBLIC ${generated_root})
set(codec_sources ${generated_files})
list(FILTER codec_sources INCLUDE REGEX "/protocol/[^/]*\\.cc$|/messages/[^/]*\\.cc$")
get_target_property(own_sources protocol SOURCES)
list(FILTER own_sources EXCLUDE REGEX "(^|/)(testing|schemas-check)/")
set_target_properties(protocol PROPERTIES SOURCES "${own_sources}")
target_sources(protocol PRIVATE ${codec_sources})
barnabas_unity(protocol 72)
barnabas_hot_sources(protocol "^wire/|/messages/((produce|fetch)_(request|response)|(request|response)_header)\\.cc$")

# Fills and lists all messages. For tests and the comparison with Kafka only; not linked into any program.
if(BARNABAS_TESTS)
  set(testing_sources ${generated_files})
  list(FILTER testing_sources INCLUDE REGEX "/testing/[^/]*\\.cc$")
  add_library(protocol_testing STATIC EXCLUDE_FROM_ALL testing/filler.cc ${testing_sources})
  target_link_libraries(protocol_testing PUBLIC protocol)
  barnabas_test_code(protocol_testing)
  target_precompile_headers(protocol_testing REUSE_FROM precompiled_tests)
  barnabas_unity(protocol_testing 200)
  add_executable(protocol_oracle EXCLUDE_FROM_ALL schemas-check/oracle.cc)
  target_link_libraries(protocol_oracle PRIVATE protocol_testing)
  barnabas_program_code(protocol_oracle)
  if(TARGET protocol_tests)
    target_link_libraries(protocol_tests PRIVATE protocol_testing)
  endif()
endif()

if(BARNABAS_TESTS)
  add_test(NAME protocol_generator
           COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/tests/generator_test.py)
endif()
barnabas_fuzzers(protocol protocol_testing)
