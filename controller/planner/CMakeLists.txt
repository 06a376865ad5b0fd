barnabas_folder(NAME controller_planner NEEDS common)
