# cmake -D FOLDER=... -D HEADER=... -D SPACE=... -D OUTPUT=... -P EmbedPage.cmake: makes a C++ source of the files in a
# folder, for a header like cli/console/page_files.h in namespace SPACE.
# Indentation and comments are left out, and in style sheets the spaces around braces and semicolons. A comment of a
# script has a line of its own, or stands behind two spaces.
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
file(WRITE ${OUTPUT}.new "#include \"${HEADER}\"

namespace ${SPACE} {
namespace {

constexpr PageFile kFiles[] = {
${entries}};

}  // namespace

std::span<const PageFile> PageFiles() { return kFiles; }

}  // namespace ${SPACE}
")
file(RENAME ${OUTPUT}.new ${OUTPUT})
