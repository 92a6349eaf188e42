# The swarm: one program, and some of its seeds as tests.
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.c)
add_executable(swarm ${sources})
selkie_compile_options(swarm)
target_include_directories(swarm PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/..)
target_compile_definitions(swarm PRIVATE _POSIX_C_SOURCE=200809L)
target_link_libraries(swarm PRIVATE selkie::selkie-sim)

set(seeds 300)
if(NOT CMAKE_BUILD_TYPE STREQUAL "Release")
    set(seeds 60) # a sanitizer, or no optimisation
endif()
selkie_register(swarm/test_first_seeds swarm --seeds 1..6)
selkie_register(swarm/long_first_seeds swarm --seeds 1..${seeds})
if(SELKIE_CHECK_TREE) # optimised
    selkie_register(swarm/slow_more_seeds swarm --quiet --seeds 301..1500)
endif()
