barnabas_folder(NAME coordinators NEEDS controller storage protocol records common PkgConfig::RE2)
barnabas_fuzzers(coordinators storage_simulation)
