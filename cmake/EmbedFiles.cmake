# cmake -D FOLDER=... -D HEADER=... -D SPACE=... -D OUTPUT=... -P EmbedFiles.cmake: makes a C++ source of the files in a
# folder, for HEADER, in namespace SPACE. See hexad_embed.
#
# A shell script becomes a constant with its exact text: no_pool.sh is kNoPoolScript.
set(definitions)
file(GLOB scripts ${FOLDER}/*.sh)
foreach(script ${scripts})
  cmake_path(GET script STEM stem)
  string(REPLACE "_" ";" words ${stem})
  set(name)
  foreach(word ${words})
    string(SUBSTRING ${word} 0 1 initial)
    string(SUBSTRING ${word} 1 -1 rest)
    string(TOUPPER ${initial} initial)
    string(APPEND name ${initial}${rest})
  endforeach()
  file(READ ${script} text)
  string(APPEND definitions "const char k${name}Script[] = R\"HEXAD_SCRIPT(${text})HEXAD_SCRIPT\";\n")
endforeach()

# The files of a web page become a table, as in cli/console/page_files.h. Indentation and comments are left out, and in
# style sheets the spaces around braces and semicolons. A comment of a script has a line of its own, or stands behind
# two spaces.
set(types html=text/html css=text/css js=text/javascript svg=image/svg+xml)
set(entries)
foreach(type ${types})
  string(REPLACE "=" ";" pair ${type})
  list(GET pair 0 ending)
  list(GET pair 1 content)
  file(GLOB files ${FOLDER}/*.${ending})
  foreach(file ${files})
    get_filename_component(name ${file} NAME)
    file(READ ${file} text)
    string(PREPEND text "\n")
    if(ending STREQUAL "js")
      string(REGEX REPLACE "(\n|  )// [^\n]*" "" text "${text}")
    elseif(ending STREQUAL "css")
      string(REGEX REPLACE "/\\*[^*]*\\*/" "" text "${text}")
      string(REGEX REPLACE " ?([{;}])[ \n]+" "\\1" text "${text}")
    endif()
    string(REGEX REPLACE "\n[ \n]+" "\n" text "${text}")
    string(STRIP "${text}" text)
    string(APPEND entries "    {\"/${name}\", \"${content}; charset=utf-8\", R\"HEXAD_PAGE(${text})HEXAD_PAGE\"},\n")
  endforeach()
endforeach()
if(entries)
  string(APPEND definitions "static constexpr PageFile kFiles[] = {\n${entries}};\n"
                            "std::span<const PageFile> PageFiles() { return kFiles; }\n")
endif()

file(WRITE ${OUTPUT}.new "#include \"${HEADER}\"\n\nnamespace ${SPACE} {\n${definitions}}\n")
file(RENAME ${OUTPUT}.new ${OUTPUT})
