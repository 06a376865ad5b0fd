barnabas_folder(NAME dispatch NEEDS security network protocol common nlohmann_json::nlohmann_json)
