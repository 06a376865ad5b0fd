barnabas_folder(NAME storage_backup NEEDS storage_remote storage)
if(TARGET storage_tests)
  target_link_libraries(storage_tests PRIVATE storage_backup)
endif()
