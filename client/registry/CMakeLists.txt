barnabas_folder(NAME client_registry NEEDS schemas security http)
