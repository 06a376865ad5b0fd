barnabas_folder(NAME broker NEEDS coordinators dispatch client security controller storage_backup storage_remote storage
                network protocol records common)
barnabas_hot_sources(broker
  "^(fetch|produce|partition)/|/(fetch|produce|replica_fetcher|leader_session|(request|topic)_metrics)\\.cc$")
barnabas_fuzzers(broker storage_simulation)
if(BARNABAS_TESTS) # Its scripted server stands for a leader.
  target_sources(broker_tests PRIVATE ${CMAKE_SOURCE_DIR}/client/tests/support.cc)
endif()
