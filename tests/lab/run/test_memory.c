/* How much memory is free, read from files as Linux has them, and which runs are refused. */
#define _XOPEN_SOURCE 700 /* mkdtemp, nftw */
#include "lab/run/free_memory.h"
#include "lab/run/needed_memory.h"

#include "lab/flags.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/test.h"

#define MIB (UINT64_C(1) << 20)

static char root[] = "/tmp/selkie-memory-XXXXXX";

/* Writes a file below the root, and makes its folders. */
static void write_file(const char *path, const char *text) {
    char whole[400];
    snprintf(whole, sizeof whole, "%s%s", root, path);
    for (char *slash = strchr(whole + strlen(root) + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        mkdir(whole, 0755);
        *slash = '/';
    }
    FILE *file = fopen(whole, "w");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
}

static int make_root(void **state) {
    (void)state;
    strcpy(root + sizeof root - 7, "XXXXXX");
    return mkdtemp(root) == NULL;
}

static int remove_file(const char *path, const struct stat *status, int kind, struct FTW *place) {
    (void)status, (void)kind, (void)place;
    return remove(path);
}

static int remove_root(void **state) {
    (void)state;
    return nftw(root, remove_file, 8, FTW_DEPTH | FTW_PHYS);
}

TEST_WITH(the_machine_limits_all, make_root, remove_root) {
    assert_true(free_memory(root) == UINT64_MAX);
    write_file("/proc/meminfo", "MemTotal: 4096000 kB\nMemAvailable:    2048 kB\nSwapFree:  1024 kB\n");
    assert_int_equal(free_memory(root), 3 * MIB);
}

TEST_WITH(a_control_group_has_no_more_than_those_around_it, make_root, remove_root) {
    write_file("/proc/meminfo", "MemAvailable: 4096000 kB\nSwapFree: 0 kB\n");
    write_file("/proc/self/cgroup", "0::/outer/inner\n");
    write_file("/sys/fs/cgroup/outer/inner/memory.max", "max\n");
    write_file("/sys/fs/cgroup/outer/memory.max", "10485760\n");
    write_file("/sys/fs/cgroup/outer/memory.current", "5242880\n");
    assert_int_equal(free_memory(root), 5 * MIB);
    write_file("/sys/fs/cgroup/outer/memory.stat", "anon 4194304\ninactive_file 1048576\nactive_file 0\n");
    assert_int_equal(free_memory(root), 6 * MIB);
    write_file("/proc/self/cgroup", "0::/\n"); /* as in a container */
    write_file("/sys/fs/cgroup/memory.max", "7340032\n");
    assert_int_equal(free_memory(root), 7 * MIB);
}

TEST_WITH(swap_counts_if_the_group_may_use_it, make_root, remove_root) {
    write_file("/proc/meminfo", "MemAvailable: 4096000 kB\nSwapFree: 2048 kB\n");
    write_file("/proc/self/cgroup", "0::/a\n");
    write_file("/sys/fs/cgroup/a/memory.max", "1048576\n");
    assert_int_equal(free_memory(root), 3 * MIB);
    write_file("/sys/fs/cgroup/a/memory.swap.max", "0\n");
    assert_int_equal(free_memory(root), MIB);
}

TEST_WITH(control_groups_of_version_1_count, make_root, remove_root) {
    write_file("/proc/self/cgroup", "5:cpu:/a\n4:memory:/a\n0::/\n");
    write_file("/sys/fs/cgroup/memory/a/memory.limit_in_bytes", "3145728\n");
    write_file("/sys/fs/cgroup/memory/a/memory.usage_in_bytes", "1048576\n");
    write_file("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
    assert_int_equal(free_memory(root), 2 * MIB);
}

TEST(a_run_that_cannot_fit_is_refused) {
    struct scenario *scenario = scenario_from("--members 10000");
    struct error error;
    assert_int_equal(needed_memory_fits(scenario, 2048 * MIB, UINT64_MAX, &error), 0);
    assert_string_equal(error.text,
                        "10,000 members take more than 3.36 GB of memory, and 2.15 GB are free: simulate up "
                        "to 6,700, or give it more");
    assert_int_equal(needed_memory_fits(scenario, UINT64_MAX, 2048 * MIB, &error), 0);
    assert_int_equal(needed_memory_fits(scenario, 3500 * MIB, UINT64_MAX, &error), 1);
    assert_int_equal(needed_memory_fits(scenario, 7000 * MIB, 3500 * MIB, &error), 2);
    free(scenario);
}

TEST(members_that_never_start_take_no_memory) {
    struct scenario *scenario = scenario_from("--members 10000 --join sequential@5s --duration 60s");
    assert_true(needed_memory(scenario) < MIB);
    free(scenario);
}
