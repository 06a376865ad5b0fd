barnabas_folder(NAME storage_remote NEEDS storage)
if(TARGET storage_tests)
  target_link_libraries(storage_tests PRIVATE storage_remote)
endif()
