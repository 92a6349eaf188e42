# Failure detection with small packets: a few sizes in CI, and all sizes in `make slow`.
add_executable(small_packets main.c)
selkie_compile_options(small_packets)
target_include_directories(small_packets PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/..)
target_link_libraries(small_packets PRIVATE selkie::selkie-sim)

selkie_register(small_packets/long_boundaries small_packets)
if(SELKIE_CHECK_TREE) # optimised
    foreach(codec packed bincode1 bincode1_fixed bincode2 postcard)
        selkie_register(small_packets/slow_all_sizes_${codec} small_packets ${codec})
    endforeach()
endif()
