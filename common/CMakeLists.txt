barnabas_folder(NAME common NEEDS OpenSSL::Crypto PkgConfig::PCRE2 ZLIB::ZLIB ${YAML_CPP_LIBRARY})
target_include_directories(common SYSTEM PRIVATE ${UTFCPP_HEADERS})
