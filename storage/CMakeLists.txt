barnabas_folder(NAME storage NEEDS common records ZLIB::ZLIB)
barnabas_fuzzers(storage storage_simulation)
