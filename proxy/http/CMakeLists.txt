barnabas_folder(NAME proxy_http NEEDS proxy services)
