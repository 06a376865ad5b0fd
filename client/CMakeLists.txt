barnabas_folder(NAME client NEEDS security network protocol records common)
target_compile_definitions(client PRIVATE BARNABAS_VERSION="${PROJECT_VERSION}")
barnabas_fuzzers(client)
