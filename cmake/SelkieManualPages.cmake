# The target manual_pages writes the manual pages to man/man1, from the help of the programs. Without Python, and in a
# cross build, the target does not exist.
set(Python3_FIND_UNVERSIONED_NAMES FIRST) # the python3 that the scripts use
find_package(Python3 3.9 QUIET COMPONENTS Interpreter)
if(CMAKE_CROSSCOMPILING)
    message(STATUS "selkie: skipping the manual pages in a cross build: scripts/manual-pages writes them with a native one")
    return()
elseif(NOT Python3_FOUND)
    message(STATUS "selkie: skipping the manual pages: they need Python 3.9 or later (Debian: python3)")
    return()
endif()

set(script ${PROJECT_SOURCE_DIR}/scripts/manual-pages)
set(manual_pages_dir ${PROJECT_BINARY_DIR}/man/man1)
set(command ${Python3_EXECUTABLE} ${script} $<TARGET_FILE:selkie_program> ${manual_pages_dir})
file(GLOB inputs CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/packaging/man/*.mdoc)
if(SELKIE_BUILD_LAB)
    list(APPEND inputs selkie_sim_program)
else()
    list(APPEND command --without-sim)
endif()
add_custom_command(OUTPUT ${manual_pages_dir}/selkie.1 COMMAND ${command} DEPENDS ${script} selkie_program ${inputs} VERBATIM)
add_custom_target(manual_pages ALL DEPENDS ${manual_pages_dir}/selkie.1)
