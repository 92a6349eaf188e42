# The program selkie. Without the libraries that an agent needs, it still has the commands that ask none.

selkie_program(selkie_program selkie commands)
if(SELKIE_BUILD_AGENT)
    selkie_program_library(commands commands)
    selkie_reach(selkie_commands agent)
    target_link_libraries(selkie_commands PUBLIC selkie_agent)
    selkie_reach(selkie_program agent)
    target_link_libraries(selkie_program PRIVATE selkie_commands)
    target_compile_definitions(selkie_program PRIVATE SELKIE_AGENT)
endif()
