# How a test is registered, for all folders that have some, and to which sets it belongs.

# scripts/test runs each of these, except `manual`.
set(selkie_sets check test network consul containers upgrades packages install docs sanitizers
    clang fuzz swarm large platforms portable timed kubernetes libuv bare manual)

# The programs that the tests of a set run, so that a phase builds nothing else.
add_custom_target(set_check)
add_custom_target(set_test)
add_custom_target(set_sanitizers)
add_custom_target(set_portable)
foreach(target product selkie_sim_program manual_pages)
    if(TARGET ${target} AND NOT SELKIE_TEST_PREFIX STREQUAL "tsan/")
        add_dependencies(set_check ${target})
        add_dependencies(set_sanitizers ${target})
    endif()
endforeach()
if(TARGET selkie_program)
    add_dependencies(set_sanitizers selkie_program)
endif()
add_dependencies(set_test set_check)
foreach(target selkie_program keyed_node member)
    if(TARGET ${target})
        add_dependencies(set_portable ${target})
    endif()
endforeach()

# selkie_test_set(<set> <seconds> <pattern>...): tests whose <preset>/<directory>/<name> matches one of the patterns
# belong to the set, and fail after so many seconds. The first match decides; tests/sets.cmake has all patterns.
function(selkie_test_set set seconds)
    if(NOT set IN_LIST selkie_sets)
        message(FATAL_ERROR "selkie: unknown set of tests ${set}; expected one of ${selkie_sets}")
    endif()
    foreach(pattern IN LISTS ARGN)
        set_property(GLOBAL APPEND PROPERTY selkie_test_patterns "^${pattern}$")
        set_property(GLOBAL APPEND PROPERTY selkie_test_sets ${set})
        set_property(GLOBAL APPEND PROPERTY selkie_test_timeouts ${seconds})
    endforeach()
endfunction()

# selkie_waiting_tests(<pattern>...): these tests get the label `waits`.
function(selkie_waiting_tests)
    set_property(GLOBAL APPEND PROPERTY selkie_waiting_tests ${ARGN})
endfunction()

function(selkie_find_test_set name result_set result_timeout)
    get_property(patterns GLOBAL PROPERTY selkie_test_patterns)
    get_property(sets GLOBAL PROPERTY selkie_test_sets)
    get_property(timeouts GLOBAL PROPERTY selkie_test_timeouts)
    foreach(pattern set timeout IN ZIP_LISTS patterns sets timeouts) # over 100,000 iterations for all tests
        if(name MATCHES "${pattern}")
            set(${result_set} ${set} PARENT_SCOPE)
            set(${result_timeout} ${timeout} PARENT_SCOPE)
            return()
        endif()
    endforeach()
    message(FATAL_ERROR "selkie: tests/sets.cmake has no set for the test ${name}")
endfunction()

function(selkie_test_labels name set result)
    set(labels ${set})
    if(set STREQUAL "check")
        list(APPEND labels test)
    endif()
    get_property(patterns GLOBAL PROPERTY selkie_waiting_tests)
    list(JOIN patterns "|" waiting)
    if(name MATCHES "^(${waiting})$")
        list(APPEND labels waits)
    endif()
    set(${result} "${labels}" PARENT_SCOPE)
endfunction()

# selkie_register(<name> <command>...)
function(selkie_register name)
    set(name ${SELKIE_TEST_PREFIX}${name})
    selkie_find_test_set(${name} set timeout)
    selkie_test_labels(${name} ${set} labels)
    if(TARGET set_${set} AND TARGET ${ARGV1})
        add_dependencies(set_${set} ${ARGV1})
    endif()
    add_test(NAME ${name} COMMAND ${ARGN} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    set(fake_stacks 1)
    if(name MATCHES "(^|/)(cluster|faults|model|sim|swarm)/") # they make these long simulations take half as long again
        set(fake_stacks 0)
    endif()
    set(environment
        "ASAN_OPTIONS=detect_leaks=1:detect_stack_use_after_return=${fake_stacks}:strict_string_checks=1"
        "UBSAN_OPTIONS=print_stacktrace=1"
        "TSAN_OPTIONS=halt_on_error=1" # a killed agent would report no race in its exit status
        "SELKIE_SOURCE_DIR=${PROJECT_SOURCE_DIR}"
        "SELKIE_BUILD_DIR=${PROJECT_BINARY_DIR}"
        "SELKIE_CC=${CMAKE_C_COMPILER}"
        "LC_ALL=C.UTF-8" # tests read the messages of other programs
        "LANGUAGE="
        "PYTHONDONTWRITEBYTECODE=1")
    set_tests_properties(${name} PROPERTIES
        LABELS "${labels}" TIMEOUT ${timeout} COST ${timeout} ENVIRONMENT "${environment}"
        SKIP_RETURN_CODE 77
        SKIP_REGULAR_EXPRESSION "PASSED  . 0 test.s.\\.\n[^F]*SKIPPED TEST.S.\n*$" # all of a program of cmocka
        ENVIRONMENT_MODIFICATION "PATH=path_list_append:${PROJECT_SOURCE_DIR}/build/tools") # of scripts/unpack
    if(name MATCHES "^${selkie_serial_tests}$")
        set_tests_properties(${name} PROPERTIES RUN_SERIAL ON)
    endif()
endfunction()
