barnabas_folder(NAME client_registry NEEDS schemas records security http)
