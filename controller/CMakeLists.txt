barnabas_folder(NAME controller NEEDS controller_planner common records protocol storage nlohmann_json::nlohmann_json)
barnabas_fuzzers(controller storage_simulation)
