# Sanitizers replace the same functions of the C library as the simulator.
if(BARNABAS_SANITIZE OR BARNABAS_FUZZ OR NOT BARNABAS_TESTS)
  return()
endif()
barnabas_folder(NAME node_simulation NEEDS node storage_simulation)

add_executable(simulate_nodes main/simulate_nodes.cc main/replaced_descriptors.cc main/replaced_heap.cc
                              main/replaced_threads.cc)
target_link_libraries(simulate_nodes PRIVATE ${BARNABAS_HOT_TARGETS} protocol broker node_simulation)
barnabas_program_code(simulate_nodes)
