barnabas_folder(NAME schemas NEEDS common ${PROTOBUF_LIBRARY} ZLIB::ZLIB)
barnabas_fuzzers(schemas)
