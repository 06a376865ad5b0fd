barnabas_folder(NAME client_registry NEEDS serde records security network_http)
