barnabas_folder(NAME registry NEEDS admin client_registry schemas)
barnabas_fuzzers(registry)
