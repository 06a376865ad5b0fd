barnabas_folder(NAME broker NEEDS coordinators api client security controller storage network protocol records common)
barnabas_fuzzers(broker)
