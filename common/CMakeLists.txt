barnabas_folder(NAME common NEEDS OpenSSL::Crypto PkgConfig::PCRE2 ZLIB::ZLIB ${YAML_CPP_LIBRARY})
