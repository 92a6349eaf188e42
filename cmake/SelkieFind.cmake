# Finds the C libraries that selkie stands on. The build reads this file, and so does find_package(selkie) in programs.

# selkie_find(<library> <header>) looks for a C library, also in CMAKE_PREFIX_PATH. <LIBRARY>_LIBRARY and
# <LIBRARY>_INCLUDE_DIR say where it is, and selkie::lib<library> links it. Without it there is no such target.
function(selkie_find library header)
    string(TOUPPER ${library} name)
    find_library(${name}_LIBRARY ${library})
    find_path(${name}_INCLUDE_DIR ${header})
    mark_as_advanced(${name}_LIBRARY ${name}_INCLUDE_DIR)
    if(${name}_LIBRARY AND ${name}_INCLUDE_DIR AND NOT TARGET selkie::lib${library})
        add_library(selkie::lib${library} INTERFACE IMPORTED GLOBAL)
        set_target_properties(selkie::lib${library} PROPERTIES
            INTERFACE_INCLUDE_DIRECTORIES "${${name}_INCLUDE_DIR}" INTERFACE_LINK_LIBRARIES "${${name}_LIBRARY}")
        if(WIN32 AND library STREQUAL "uv") # what a static libuv needs
            target_link_libraries(selkie::libuv INTERFACE psapi iphlpapi userenv ws2_32 dbghelp ole32)
        endif()
    endif()
endfunction()
