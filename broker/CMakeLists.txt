barnabas_folder(NAME broker NEEDS coordinators dispatch client security controller storage_remote storage network
                protocol records common)
barnabas_fuzzers(broker storage_simulation)
