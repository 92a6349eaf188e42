# The swarm whose members have different settings: one program, and some of its seeds as tests.
add_executable(unequal_swarm checks.c main.c member.c ../swarm/draw.c)
selkie_compile_options(unequal_swarm)
target_include_directories(unequal_swarm PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/..)
target_link_libraries(unequal_swarm PRIVATE selkie::selkie-sim)

if(CMAKE_BUILD_TYPE STREQUAL "Release")
    selkie_register(unequal_swarm/test_first_seeds unequal_swarm --seeds 1 100)
else()
    selkie_register(unequal_swarm/test_first_seeds unequal_swarm --seeds 1 5)
endif()
if(SELKIE_CHECK_TREE) # optimised
    selkie_register(unequal_swarm/slow_more_seeds unequal_swarm --seeds 101 2000)
endif()
