barnabas_folder(NAME network_http NEEDS network common Boost::url OpenSSL::SSL OpenSSL::Crypto)
