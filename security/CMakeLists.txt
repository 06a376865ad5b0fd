barnabas_folder(NAME security NEEDS network_http network common OpenSSL::SSL OpenSSL::Crypto
                nlohmann_json::nlohmann_json ${PUGIXML_LIBRARY})
if(TARGET security_tests)
  target_sources(security_tests PRIVATE ${CMAKE_SOURCE_DIR}/network/tests/support.cc)
endif()
barnabas_fuzzers(security)
