# Remove the files that MANIFEST lists (below DESTDIR, if that is set; names that are not absolute are below PREFIX),
# then MANIFEST, and the folders that were ours alone, if they are empty.
#
# Paths may have any bytes, so they never pass through file(STRINGS), file(GLOB) or a list, which split or expand them.
if(NOT EXISTS "${MANIFEST}")
    message(FATAL_ERROR "Nothing to uninstall: there is no ${MANIFEST}")
endif()

function(remove_empty_folders_above file)
    get_filename_component(folder "${file}" DIRECTORY)
    while(folder MATCHES "/selkie$|/doc/selkie/")
        execute_process(COMMAND rmdir "${folder}" ERROR_QUIET) # CMake's own commands also remove the contents
        get_filename_component(folder "${folder}" DIRECTORY)
    endwhile()
endfunction()

file(READ "${MANIFEST}" lines)
set(removed 0)
while(lines MATCHES "^\n*([^\n]+)(.*)$")
    set(file "${CMAKE_MATCH_1}")
    set(lines "${CMAKE_MATCH_2}")
    if(NOT IS_ABSOLUTE "${file}")
        string(PREPEND file "${PREFIX}/")
    endif()
    string(PREPEND file "$ENV{DESTDIR}")
    if(EXISTS "${file}" OR IS_SYMLINK "${file}")
        message(STATUS "Removing: ${file}")
        file(REMOVE "${file}")
        if(EXISTS "${file}" OR IS_SYMLINK "${file}")
            message(FATAL_ERROR "Cannot remove ${file}: uninstall as the user who installed it")
        endif()
        math(EXPR removed "${removed} + 1")
    endif()
    remove_empty_folders_above("${file}")
endwhile()
file(REMOVE "${MANIFEST}")
message(STATUS "Removed ${removed} files")
