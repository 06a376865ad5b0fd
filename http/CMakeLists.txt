barnabas_folder(NAME http NEEDS network common Boost::url)
