# The program selkie. Without the libraries that an agent needs, it still has the commands that ask none.

selkie_program(selkie_program selkie commands)
if(SELKIE_BUILD_AGENT)
    selkie_program_library(commands commands)
    set(script ${CMAKE_CURRENT_SOURCE_DIR}/validate_unit.sh)
    set(script_text ${CMAKE_CURRENT_BINARY_DIR}/validate_unit_script.c)
    set(embed ${PROJECT_SOURCE_DIR}/cmake/embed.cmake)
    add_custom_command(OUTPUT ${script_text} DEPENDS ${script} ${embed} VERBATIM
        COMMAND ${CMAKE_COMMAND} -D FROM=${script} -D TO=${script_text} -D HEADER=commands/validate_unit.h
            -D NAME=validate_unit_script -P ${embed})
    target_sources(selkie_commands PRIVATE ${script_text})
    selkie_reach(selkie_commands agent)
    target_link_libraries(selkie_commands PUBLIC selkie_agent)
    selkie_reach(selkie_program agent)
    target_link_libraries(selkie_program PRIVATE selkie_commands)
    target_compile_definitions(selkie_program PRIVATE SELKIE_AGENT)
    if(NOT APPLE) # Lazy binding saves the registers on the stack, where a key in them would stay for a core dump.
        target_link_options(selkie_program PRIVATE LINKER:-z,now)
    endif()
endif()
