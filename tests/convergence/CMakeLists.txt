# How fast clusters agree. Each case is a test of its own, so that they run in parallel.
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.c)
add_executable(convergence ${sources})
selkie_compile_options(convergence)
target_include_directories(convergence PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/..)
target_compile_definitions(convergence PRIVATE _DEFAULT_SOURCE _POSIX_C_SOURCE=200809L)
target_link_libraries(convergence PRIVATE selkie::selkie-sim m)

set(names newcomer restart burst partition crash-apart farewells broadcasts changes clock impostor clusters forgotten seed crashes flips crash rest)
foreach(name IN LISTS names)
    selkie_register(convergence/long_${name} convergence ${name})
endforeach()
if(SELKIE_CHECK_TREE) # optimised
    foreach(name restart burst) # the others take too long, and run only on request
        selkie_register(convergence/slow_large_${name} convergence --large --jobs 2 ${name})
    endforeach()
endif()
