# Which set each test belongs to, and after how many seconds it has failed. docs/dev/testing.md says what the sets are
# for.
#
# A test of the set `check` also runs in `test`. Names are <build>/<folder>/<test>, where <build> is a preset, and the
# first pattern that matches decides. A timeout ends tests that hang. It is many times what the test takes on 2 cores,
# because others run beside it.

# Quick tests among slow ones.
selkie_test_set(test 900 .*/install/make .*/install/optional_parts)

# Take minutes, or hold what a single change rarely breaks.
selkie_test_set(nightly 1800
    .*/upgrade/with_.* .*/determinism/.* .*/lab/papers .*/fuzz/coverage .*/shape/lint .*/lab/test_tuning
    .*/discovery/test_kubernetes .*/static/.*)
selkie_test_set(nightly 600 .*/bench/instructions .*/install/.*)
selkie_test_set(nightly 3600 .*/packages/.*) # builds them twice

# Large clusters, partitions of minutes, and clusters that restart, on networks of the test's own.
selkie_test_set(nightly 7200 .*/convergence/nightly_.*)
selkie_test_set(nightly 1800 .*/network/slow_.*)

# Before a merge, a test runs in one build: with the sanitizers, which see most, or optimised if it is slow. It runs in
# the other one at night.
set(slow
    cluster/test_codecs cluster/test_scale cluster/test_waiting convergence/.*
    examples/test_guide examples/test_poll40 examples/test_simulated_cache examples/test_simulator examples/test_tuning
    examples/test_udp_agent
    lab/pages lab/test_help lab/test_program node/messages/test_owner_changes sim_node/test_nodes)
foreach(test IN LISTS slow)
    selkie_test_set(nightly 900 asan/${test})
    selkie_test_set(test 900 release/${test})
endforeach()
selkie_test_set(test 900 asan/agent/test_troubles asan/faults/test_allocation asan/node/test_memory)
selkie_test_set(check 600 asan/.*)
selkie_test_set(nightly 300
    "release/(agent|base|cli|cluster|codec|engine|examples|faults|fuzz|lab|node|parts|sim.*|thread|upgrade|uv)/.*")

# The first run makes a Debian, which takes minutes.
selkie_test_set(test 1800 "release/(discovery|systemd)/.*")

# What only this build has, and random runs, which get further here: more seeds of the swarm, more steps of the model.
selkie_test_set(test 900 release/.*)

# Only programs with threads can have what ThreadSanitizer looks for.
selkie_test_set(test 900 tsan/thread/.*)
selkie_test_set(never 300 tsan/.*)

# Of the tests of clang, only the fuzzers find what the others do not.
selkie_test_set(test 600 clang/fuzz/smoke_.*)
selkie_test_set(nightly 300 clang/.*)

# Builds that no set runs: presets for debugging, copies with a mutant.
selkie_test_set(test 300 .*)
