barnabas_folder(NAME storage_simulation NEEDS common records storage)

add_executable(simulate main/simulate.cc)
target_link_libraries(simulate PRIVATE storage_simulation)
