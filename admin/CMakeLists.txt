barnabas_folder(NAME admin NEEDS client security network protocol records common OpenSSL::SSL OpenSSL::Crypto)
barnabas_fuzzers(admin)
