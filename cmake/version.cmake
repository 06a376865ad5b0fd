# cmake -DROOT=CHECKOUT -DVERSION=1.2.3 -DOUTPUT=FILE -P version.cmake: writes the definition for apps/main/version.h,
# unless it is unchanged. Reads the commit from the files of git, because the build of the image has only a few of them.
cmake_minimum_required(VERSION 3.25...4.4)

# Sets `result` to the first line of the file that matches; to nothing if there is none.
function(matching_line file pattern result)
  set(line "")
  if(EXISTS "${file}" AND NOT IS_DIRECTORY "${file}")
    file(STRINGS "${file}" line REGEX "${pattern}" LIMIT_COUNT 1 ENCODING UTF-8)
  endif()
  set(${result} "${line}" PARENT_SCOPE)
endfunction()

set(git "${ROOT}/.git")
matching_line("${git}" "^gitdir: " link) # in a worktree or a submodule
if(link MATCHES "^gitdir: (.*)")
  cmake_path(ABSOLUTE_PATH CMAKE_MATCH_1 BASE_DIRECTORY "${ROOT}" OUTPUT_VARIABLE git)
endif()
matching_line("${git}/HEAD" "." commit)
if(commit MATCHES "^ref: (.*)")
  set(branch "${CMAKE_MATCH_1}")
  matching_line("${git}/commondir" "." common)
  cmake_path(APPEND git "${common}")
  matching_line("${git}/${branch}" "." commit)
  if(commit STREQUAL "")
    string(REGEX REPLACE "[.+()|$]" "." branch_pattern "${branch}")
    matching_line("${git}/packed-refs" " ${branch_pattern}$" commit)
  endif()
endif()

string(SUBSTRING "${commit}" 0 8 commit)
if(NOT commit MATCHES "^[0-9a-f]+$")
  set(commit "unknown commit")
endif()
file(CONFIGURE OUTPUT "${OUTPUT}" CONTENT "#include \"apps/main/version.h\"
const char barnabas::apps::kVersionAndCommit[] = \"${VERSION} (${commit})\";
")
