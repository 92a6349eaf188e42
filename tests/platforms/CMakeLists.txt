# Programs that need no test framework, so that users and cross-compilers can build them.

add_executable(selftest_program EXCLUDE_FROM_ALL selftest.c)
target_compile_definitions(selftest_program PRIVATE _POSIX_C_SOURCE=200809L)
target_link_libraries(selftest_program PRIVATE selkie::selkie-thread)
add_custom_target(selftest COMMAND selftest_program USES_TERMINAL)
if(NOT WIN32) # scripts/selftest then installs the libraries
    get_property(libraries GLOBAL PROPERTY selkie_libraries)
    list(TRANSFORM libraries APPEND _shared OUTPUT_VARIABLE shared_libraries)
    add_dependencies(selftest ${libraries} ${shared_libraries})
endif()
if(SELKIE_BUILD_AGENT)
    add_custom_command(TARGET selftest POST_BUILD
        COMMAND selkie_program demo
        COMMAND ${CMAKE_COMMAND} -E echo "selkie's agent works on this system" VERBATIM)
endif()

add_executable(peer EXCLUDE_FROM_ALL peer.c)
target_link_libraries(peer PRIVATE selkie::selkie-thread)
add_executable(peer_shared EXCLUDE_FROM_ALL peer.c)
target_link_libraries(peer_shared PRIVATE selkie::selkie-thread_shared)
if(WIN32)
    add_executable(unload EXCLUDE_FROM_ALL unload_windows.c)
    target_include_directories(unload PRIVATE ${PROJECT_SOURCE_DIR}/include)
endif()

foreach(target selftest_program peer peer_shared)
    selkie_compile_options(${target})
endforeach()
