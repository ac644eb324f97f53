# Run by `cmake --install`, with SOURCE set: installs the manual, and the source files that it links to.
# Each keeps its path in the source tree, so relative links and the paths that messages cite are valid.
cmake_minimum_required(VERSION 3.25)
file(GLOB_RECURSE files RELATIVE ${SOURCE} ${SOURCE}/docs/*)
list(APPEND files README.md ARCHITECTURE.md CHANGELOG.md CONTRIBUTING.md)

set(pages ${files})
list(FILTER pages INCLUDE REGEX "\\.md$")
foreach(page ${pages})
  cmake_path(GET page PARENT_PATH directory)
  file(READ ${SOURCE}/${page} text)
  string(REPLACE "](" "<link>" text "${text}") # an unmatched bracket would join the elements of a list
  string(REGEX MATCHALL "<link>[A-Za-z0-9_./-]+" links "${text}")
  list(TRANSFORM links REPLACE "<link>" "")
  foreach(link ${links})
    cmake_path(APPEND directory ${link} OUTPUT_VARIABLE target)
    cmake_path(NORMAL_PATH target)
    if(EXISTS ${SOURCE}/${target} AND NOT IS_DIRECTORY ${SOURCE}/${target})
      list(APPEND files ${target})
    endif()
  endforeach()
endforeach()

list(REMOVE_DUPLICATES files)
foreach(file ${files})
  cmake_path(GET file PARENT_PATH directory)
  cmake_path(APPEND CMAKE_INSTALL_PREFIX share/doc/hexad ${directory} OUTPUT_VARIABLE destination)
  file(INSTALL ${SOURCE}/${file} DESTINATION ${destination})
endforeach()
