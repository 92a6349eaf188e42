/* The copies of the store's file that libselkie-uv keeps (PATH.v1, PATH.stale and PATH.aside), and merging a file.
 * tests/thread/test_kv_file.c has damaged files, locks and failing disks. */
#define _GNU_SOURCE
#include "selkie/uv.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <utime.h>

#include "acl.h"
#include "common/authority.h"
#include "common/test.h"

#include "selkie/schedule.h"

#define DEADLINE SELKIE_S(90)
#define DAY_US SELKIE_S(86400)

/* Runs the loop until the condition is true. */
#define UNTIL(condition)                                                                                               \
    for (uint64_t begin = selkie_clock_us(); !(condition); uv_run(&loop, UV_RUN_ONCE))                                 \
    assert_true(selkie_clock_us() - begin < DEADLINE)

enum { MEMBERS = 3 };

struct member {
    selkie_uv handle;
    bool is_open;
    char errors[2000]; /* the lines of its log with that level */
};

/* How a member starts. */
struct setup {
    const char *file; /* in the test's directory, which is the working directory */
    const char *keys; /* one letter for each key */
    const char *cluster;
    const struct member *seed;
    uint64_t limit;
    bool has_no_store;
};

struct content {
    size_t size;
    char bytes[40000];
};

static uv_loop_t loop;
static uv_timer_t tick;
static char directory[100];
static struct member members[MEMBERS], *const first = &members[0], *const second = &members[1],
                                              *const third = &members[2];
static uint64_t clock_behind_us;

/* The file of a synced member with the key "o", which has flag=old and other=old. */
static struct content old_file;

/* ---- Files ---- */

static void read_file(const char *name, struct content *content) {
    FILE *file = fopen(name, "r");
    assert_non_null(file);
    content->size = fread(content->bytes, 1, sizeof content->bytes, file);
    fclose(file);
    assert_true(content->size < sizeof content->bytes);
}

/* Creates a new file, since a copy may be a hard link to the present file. */
static void write_file(const char *name, const struct content *content) {
    (void)unlink(name);
    FILE *file = fopen(name, "w");
    assert_non_null(file);
    assert_int_equal(fwrite(content->bytes, 1, content->size, file), content->size);
    assert_int_equal(fclose(file), 0);
}

static bool exists(const char *name) {
    return access(name, F_OK) == 0;
}

static void assert_copy(const char *name, const struct content *expected) {
    static struct content found;
    struct stat about;
    read_file(name, &found);
    assert_int_equal(found.size, expected->size);
    assert_memory_equal(found.bytes, expected->bytes, expected->size);
    assert_int_equal(stat(name, &about), 0);
    assert_int_equal(about.st_mode & S_IRWXO, 0);
}

static const struct content *file_of_version_0_3(void) {
    static struct content content;
    char name[1000];
    assert_non_null(getenv("SELKIE_SOURCE_DIR"));
    snprintf(name, sizeof name, "%s/tests/stored/samples/0.3/store.kv", getenv("SELKIE_SOURCE_DIR"));
    read_file(name, &content);
    return &content;
}

/* ---- Members ---- */

static void on_log(void *ctx, enum selkie_log_level level, const char *line) {
    struct member *member = ((selkie_uv *)ctx)->data;
    size_t length = strlen(member->errors);
    if (level == SELKIE_LOG_ERROR) {
        snprintf(member->errors + length, sizeof member->errors - length, "%s\n", line);
    }
}

static uint64_t wall_clock(void *ctx) {
    struct timespec now;
    (void)ctx;
    clock_gettime(CLOCK_REALTIME, &now);
    return SELKIE_S((uint64_t)now.tv_sec) + (uint64_t)now.tv_nsec / 1000 - clock_behind_us;
}

static const unsigned char *key_of(char letter) {
    static unsigned char key[SELKIE_KEY_SIZE];
    return memset(key, letter, sizeof key);
}

static void start(struct member *member, struct setup setup) {
    unsigned char keys[2][SELKIE_KEY_SIZE];
    char seed[SELKIE_INET_TEXT_SIZE];
    const struct selkie_host host = {
        .struct_size = sizeof host, .log = on_log, .wall_clock = clock_behind_us != 0 ? wall_clock : NULL};
    struct selkie_node_options node = {.struct_size = sizeof node, .host = &host, .cluster = setup.cluster};
    struct selkie_uv_options options = {
        .struct_size = sizeof options, .bind = "127.0.0.1:0", .node = &node, .kv_path = setup.file};
    for (; setup.keys[node.key_count] != '\0'; node.key_count++) {
        memcpy(keys[node.key_count], key_of(setup.keys[node.key_count]), SELKIE_KEY_SIZE);
    }
    node.keys = keys[0];
    node.kv_size = setup.limit != 0 ? setup.limit : SELKIE_KV_SIZE_DEFAULT;
    node.kv_size = setup.has_no_store ? 0 : node.kv_size;
    if (setup.seed != NULL) {
        const struct selkie_inet address = selkie_uv_bound(&setup.seed->handle);
        options.seeds = selkie_inet_format(&address, seed);
    }
    *member = (struct member){.is_open = true};
    assert_int_equal(selkie_uv_init(&loop, &member->handle), 0);
    member->handle.data = member;
    if (selkie_uv_start(&member->handle, &options) != 0) {
        fail_msg("%s", selkie_uv_errmsg(&member->handle));
    }
}

#define START(member, ...) start(member, (struct setup){__VA_ARGS__})

static void on_closed(selkie_uv *handle) {
    ((struct member *)handle->data)->is_open = false;
}

static void stop(struct member *member) {
    if (member->is_open) {
        selkie_uv_close(&member->handle, on_closed);
    }
    UNTIL(!member->is_open);
}

static struct selkie_kv_status status_of(const struct member *member) {
    struct selkie_kv_status status;
    selkie_node_kv_get_status(member->handle.node, &status);
    return status;
}

static void set(struct member *member, const char *key, const char *value) {
    const struct selkie_kv_entry entry = {
        .struct_size = sizeof entry, .key = key, .value = value, .value_size = strlen(value)};
    assert_int_equal(selkie_node_kv_set(member->handle.node, &entry), 0);
}

static const char *value_of(const struct member *member, const char *key) {
    struct selkie_kv_entry entry;
    return selkie_node_kv_get(member->handle.node, key, &entry) ? entry.value : "(none)";
}

static void assert_contains(const char *text, const char *part) {
    if (strstr(text, part) == NULL) {
        fail_msg("\"%s\" is not in \"%s\"", part, text);
    }
}

/* Starts a member with old_file, and a key that is not in that file. */
static void start_with_file_aside(struct member *member, const char *file, const struct member *seed) {
    write_file(file, &old_file);
    START(member, .file = file, .keys = "n", .seed = seed);
    assert_true(status_of(member).is_file_aside);
    assert_int_equal(status_of(member).entries, 0);
}

/* ---- Fixtures ---- */

static void on_tick(uv_timer_t *timer) {
    (void)timer;
}

static int set_up(void **state) {
    (void)state;
    clock_behind_us = 0;
    snprintf(directory, sizeof directory, "/tmp/selkie-kv-XXXXXX");
    assert_true(mkdtemp(directory) != NULL && chdir(directory) == 0);
    assert_true(uv_loop_init(&loop) == 0 && uv_timer_init(&loop, &tick) == 0);
    return uv_timer_start(&tick, on_tick, 10, 10);
}

static int tear_down(void **state) {
    (void)state;
    for (unsigned i = 0; i < MEMBERS; i++) {
        stop(&members[i]);
    }
    uv_close((uv_handle_t *)&tick, NULL);
    assert_true(uv_run(&loop, UV_RUN_DEFAULT) == 0 && uv_loop_close(&loop) == 0);
    DIR *names = opendir(".");
    for (struct dirent *name; names != NULL && (name = readdir(names)) != NULL;) {
        (void)unlink(name->d_name);
    }
    return names != NULL && closedir(names) == 0 && chdir("/") == 0 ? rmdir(directory) : -1;
}

static int make_old_file(void **state) {
    assert_int_equal(set_up(state), 0);
    START(first, .file = "kv", .keys = "o");
    START(second, .keys = "o", .seed = first);
    set(first, "flag", "old");
    set(first, "other", "old");
    UNTIL(status_of(first).is_synced);
    stop(first);
    read_file("kv", &old_file);
    return tear_down(state);
}

/* ---- Backups ---- */

#define FIXTURE_TEST(name) TEST_WITH(name, set_up, tear_down)

FIXTURE_TEST(each_file_of_version_0_3_is_kept_once) {
    write_file("kv", file_of_version_0_3());
    for (unsigned run = 0; run < 2; run++) {
        START(first, .file = "kv", .keys = "n");
        assert_string_equal(value_of(first, "flags/checkout"), "on");
        set(first, "flag", "new");
        stop(first);
        assert_copy("kv.v1", file_of_version_0_3());
        assert_false(exists("kv.v1-2") || exists("kv.aside"));
    }
    write_file("kv", file_of_version_0_3()); /* a second upgrade, after a rollback */
    START(first, .file = "kv", .keys = "n");
    assert_copy("kv.v1-2", file_of_version_0_3());
}

FIXTURE_TEST(only_a_file_older_than_30_days_is_kept_as_stale) {
    static struct content content;
    for (uint64_t days = 29; days <= 31; days += 2) {
        (void)unlink("kv");
        clock_behind_us = days * DAY_US;
        START(first, .file = "kv", .keys = "o");
        set(first, "flag", "old");
        stop(first);
        read_file("kv", &content);
        clock_behind_us = 0;
        START(first, .file = "kv", .keys = "o");
        assert_string_equal(value_of(first, "flag"), "old");
        set(first, "flag", "new");
        stop(first);
        assert_int_equal(exists("kv.stale"), days > 30);
    }
    assert_copy("kv.stale", &content);
}

/* ---- Files of another cluster ---- */

FIXTURE_TEST(a_file_of_another_cluster_does_not_reach_this_cluster) {
    const struct setup productions[] = {{.keys = "n"}, {.keys = "o", .cluster = "production"}};
    const char *const copies[] = {"kv.aside", "kv.aside2"};
    for (unsigned i = 0; i < 2; i++) {
        struct setup setup = productions[i];
        start(first, setup);
        setup.seed = first;
        start(second, setup);
        set(first, "flag", "production");
        UNTIL(status_of(first).is_synced);
        write_file("kv", &old_file);
        setup.file = "kv";
        start(third, setup);
        assert_contains(third->errors, copies[i]);
        UNTIL(status_of(third).is_synced && status_of(first).file_aside_members == 0);
        assert_false(status_of(third).is_file_aside);
        for (unsigned member = 0; member < MEMBERS; member++) {
            assert_string_equal(value_of(&members[member], "flag"), "production");
            assert_string_equal(value_of(&members[member], "other"), "(none)");
            stop(&members[member]);
        }
        assert_copy(copies[i], &old_file);
    }
}

FIXTURE_TEST(a_member_that_missed_a_key_rotation_catches_up) {
    write_file("rotated", &old_file);
    START(first, .file = "rotated", .keys = "o");
    assert_int_equal(selkie_node_add_key(first->handle.node, key_of('n')), 0);
    assert_int_equal(selkie_node_use_key(first->handle.node, key_of('n')), 0);
    assert_int_equal(selkie_node_remove_key(first->handle.node, key_of('o')), 0);
    assert_int_equal(selkie_node_kv_delete(first->handle.node, "other", false), 0);
    stop(first);
    START(first, .file = "rotated", .keys = "n");
    assert_false(exists("rotated.aside"));
    start_with_file_aside(second, "kv", first);
    UNTIL(status_of(second).is_synced);
    stop(second);

    /* The state has ended, so the old key does not bring the old file back. */
    START(second, .file = "kv", .keys = "no");
    assert_false(status_of(second).is_file_aside);
    assert_string_equal(value_of(second, "flag"), "old");
    assert_string_equal(value_of(second, "other"), "(none)");
    assert_copy("kv.aside", &old_file);
}

FIXTURE_TEST(the_file_stays_aside_over_restarts_until_all_copies_are_removed) {
    const char *const copies[] = {"kv.aside", "kv.aside2"};
    for (unsigned i = 0; i < 2; i++) {
        start_with_file_aside(first, "kv", NULL);
        set(first, "flag", "new");
        stop(first);
    }
    for (unsigned i = 0; i < 2; i++) {
        START(first, .file = "kv", .keys = "n");
        assert_true(status_of(first).is_file_aside);
        assert_contains(first->errors, copies[i]);
        stop(first);
        assert_int_equal(unlink(copies[i]), 0);
    }
    START(first, .file = "kv", .keys = "n");
    assert_false(status_of(first).is_file_aside);
    assert_string_equal(first->errors, "");
    assert_string_equal(value_of(first, "flag"), "new");
    assert_string_equal(value_of(first, "other"), "(none)");
}

FIXTURE_TEST(the_old_key_as_the_second_key_for_one_restart_keeps_the_file) {
    write_file("kv", &old_file);
    START(first, .file = "kv", .keys = "no");
    stop(first);
    START(first, .file = "kv", .keys = "n");
    assert_string_equal(value_of(first, "flag"), "old");
    assert_false(exists("kv.aside"));
}

FIXTURE_TEST(a_file_that_is_aside_is_merged_when_its_key_is_back) {
    const char *const keys[] = {"no", "o"};
    for (unsigned i = 0; i < 2; i++) {
        start_with_file_aside(first, "kv", NULL);
        stop(first);
        START(first, .file = "kv", .keys = keys[i]);
        assert_false(status_of(first).is_file_aside);
        assert_string_equal(value_of(first, "flag"), "old");
        stop(first);
        START(first, .file = "kv", .keys = keys[i]);
        assert_false(status_of(first).is_file_aside);
        assert_string_equal(value_of(first, "flag"), "old");
        stop(first);
        (void)unlink("kv.aside");
    }
}

static void backdate_file(const char *name) {
    const time_t yesterday = time(NULL) - 86400;
    assert_int_equal(utime(name, &(struct utimbuf){.actime = yesterday, .modtime = yesterday}), 0);
}

/* old_file stands for a file that was merged long ago. Its key `other` has been deleted since, and the delete is
 * forgotten. */
FIXTURE_TEST(only_the_latest_store_that_is_aside_is_merged) {
    const char *const old_copies[] = {"kv.aside", "kv.aside2"}; /* in the second case, the operator has removed one */
    const char *const new_copies[] = {"kv.aside2", "kv.aside"};
    for (unsigned i = 0; i < 2; i++) {
        write_file(old_copies[i], &old_file);
        backdate_file(old_copies[i]);
        START(first, .file = "kv", .keys = "o");
        START(second, .keys = "o", .seed = first);
        set(first, "flag", "new");
        UNTIL(status_of(first).is_synced);
        stop(first);
        stop(second);
        START(first, .file = "kv", .keys = "n");
        stop(first);
        START(first, .file = "kv", .keys = "o");
        assert_false(status_of(first).is_file_aside);
        assert_string_equal(value_of(first, "flag"), "new");
        assert_string_equal(value_of(first, "other"), "(none)");
        stop(first);
        assert_true(unlink("kv") == 0 && unlink(old_copies[i]) == 0 && unlink(new_copies[i]) == 0);
    }
}

/* Version 0.7 has left these files, and the newer one has the lower number. */
FIXTURE_TEST(the_time_of_a_file_that_is_aside_counts_and_not_its_number) {
    write_file("kv", &old_file);
    START(first, .file = "kv", .keys = "o");
    set(first, "flag", "new");
    stop(first);
    START(first, .file = "kv", .keys = "n");
    stop(first);
    write_file("kv.aside2", &old_file);
    backdate_file("kv.aside2");
    START(first, .file = "kv", .keys = "o");
    assert_string_equal(value_of(first, "flag"), "new");
}

FIXTURE_TEST(an_older_file_does_not_replace_an_unreadable_file_that_is_aside) {
    start_with_file_aside(first, "kv", NULL);
    stop(first);
    backdate_file("kv.aside");
    assert_int_equal(mkdir("kv.aside2", 0700), 0); /* which even root cannot read */
    START(first, .file = "kv", .keys = "o");
    assert_int_equal(rmdir("kv.aside2"), 0);
    assert_true(status_of(first).is_file_aside);
    assert_string_equal(value_of(first, "flag"), "(none)");
    assert_contains(first->errors, "kv.aside2: ");
}

/* ---- Merging on purpose ---- */

FIXTURE_TEST(a_merge_keeps_newer_writes_and_deletes_and_is_stored) {
    start_with_file_aside(first, "kv", NULL);
    assert_int_equal(selkie_node_kv_delete(first->handle.node, "flag", false), 0);
    assert_int_equal(selkie_uv_kv_merge(&first->handle, "kv.aside"), 0);
    stop(first);
    assert_copy("kv.aside", &old_file);
    START(first, .file = "kv", .keys = "n");
    assert_false(status_of(first).is_file_aside);
    assert_string_equal(value_of(first, "flag"), "(none)");
    assert_string_equal(value_of(first, "other"), "old");
    set(first, "other", "new");
    assert_int_equal(selkie_uv_kv_merge(&first->handle, "kv.aside"), 0);
    assert_int_equal(selkie_uv_kv_merge(&first->handle, "kv"), UV_EINVAL); /* its own file */
    assert_string_equal(value_of(first, "other"), "new");
}

enum { PENDING = 1 };

static void on_merged(selkie_uv *handle, int error, void *ctx) {
    int *result = ctx;
    assert_true(((struct member *)handle->data)->is_open);
    assert_int_equal(*result, PENDING);
    *result = error;
}

static void start_merge(struct member *member, const char *path, int *result) {
    const int error = selkie_uv_kv_start_merge(&member->handle, path, on_merged, result);
    *result = error != 0 ? error : PENDING;
}

FIXTURE_TEST(merges_in_the_background_run_in_order) {
    int results[3];
    start_with_file_aside(first, "kv", NULL);
    start_merge(first, "kv.aside", &results[0]);
    start_merge(first, "kv", &results[1]);
    start_merge(first, "kv.aside", &results[2]);
    UNTIL(results[1] != PENDING);
    assert_true(results[0] == 0 && results[1] == UV_EINVAL && results[2] == PENDING);
    assert_string_equal(value_of(first, "flag"), "old");
    UNTIL(results[2] == 0);
}

FIXTURE_TEST(leaving_and_closing_cancel_merges) {
    int results[2];
    start_with_file_aside(first, "kv", NULL);
    start_merge(first, "kv.aside", &results[0]);
    assert_int_equal(selkie_node_leave(first->handle.node, SELKIE_S(1)), 0);
    UNTIL(results[0] == UV_ECANCELED);
    start_merge(first, "kv.aside", &results[0]);
    start_merge(first, "kv.aside", &results[1]);
    stop(first);
    assert_true(results[0] == UV_ECANCELED && results[1] == UV_ECANCELED);
}

static void assert_not_merged(struct member *member, const char *path, int error, const char *why) {
    int result;
    start_merge(member, path, &result);
    UNTIL(result != PENDING);
    assert_int_equal(result, error);
    assert_contains(selkie_uv_errmsg(&member->handle), why);
    assert_int_equal(selkie_uv_kv_merge(&member->handle, path), error);
    assert_contains(selkie_uv_errmsg(&member->handle), why);
}

FIXTURE_TEST(a_merge_of_a_bad_path_or_file_changes_nothing) {
    static const struct content empty, foreign = {35, "root:x:0:0:root:/root:/usr/bin/bash"},
                                       later = {28, "selkiekv\0\0\0\377saltsalt\207\231\25\233\62\114\153\313"};
    static char long_path[10000];
    write_file("empty", &empty);
    write_file("foreign", &foreign);
    write_file("later", &later);
    write_file("earlier", file_of_version_0_3());
    assert_int_equal(mkfifo("fifo", 0600), 0);
    start_with_file_aside(first, "kv", NULL);
    assert_not_merged(first, NULL, UV_EINVAL, "path");
    assert_not_merged(first, "", UV_ENOENT, "no such file");
    assert_not_merged(first, "missing", UV_ENOENT, "missing");
    assert_not_merged(first, memset(long_path, 'x', sizeof long_path - 1), UV_ENAMETOOLONG, "too long");
    assert_not_merged(first, ".", UV_EISDIR, "directory");
    assert_not_merged(first, "fifo", UV_EINVAL, "regular file");
    assert_not_merged(first, "empty", UV_EINVAL, "not the file of a key-value store");
    assert_not_merged(first, "foreign", UV_EINVAL, "not the file of a key-value store");
    assert_not_merged(first, "later", UV_ENOTSUP, "later version");
    assert_not_merged(first, "earlier", UV_EINVAL, "0.3");
    assert_true(status_of(first).is_file_aside);
    assert_int_equal(status_of(first).entries, 0);
}

FIXTURE_TEST(a_merge_needs_a_running_store) {
    write_file("old", &old_file);
    START(first, .keys = "n", .has_no_store = true);
    assert_not_merged(first, "old", UV_EINVAL, "store");
    *second = (struct member){.is_open = true};
    assert_int_equal(selkie_uv_init(&loop, &second->handle), 0);
    second->handle.data = second;
    assert_not_merged(second, "old", UV_EINVAL, "running");
    START(third, .keys = "n");
    selkie_uv_close(&third->handle, on_closed);
    assert_not_merged(third, "old", UV_EINVAL, "running");
    UNTIL(!third->is_open);
}

FIXTURE_TEST(a_merge_says_when_it_has_taken_only_a_part) {
    static struct content content;
    static char large[10000];
    START(first, .file = "large", .keys = "o");
    set(first, "flag", memset(large, 'v', sizeof large - 1));
    stop(first);
    start_with_file_aside(first, "kv", NULL);
    content = old_file;
    content.bytes[content.size / 2] ^= 1;
    write_file("damaged", &content);
    assert_not_merged(first, "damaged", UV_EIO, "damaged");
    START(second, .keys = "n", .limit = SELKIE_KV_SIZE_MIN);
    assert_not_merged(second, "large", UV_ENOSPC, "part");
}

static void close_on_change(void *ctx, const struct selkie_kv_entry *entry) {
    (void)entry;
    selkie_uv_close(ctx, on_closed);
}

/* The member may write only one key of the file, and the message for the other would need the node. */
FIXTURE_TEST(a_callback_can_close_the_handle_in_a_merge_that_lacks_a_right) {
    const struct selkie_host host = {.struct_size = sizeof host, .kv_changed = close_on_change};
    const struct selkie_node_options node = {.struct_size = sizeof node,
                                             .host = &host,
                                             .credential = authority_credential(1, "web-1", "store:flag", 10),
                                             .kv_size = SELKIE_KV_SIZE_DEFAULT};
    const struct selkie_uv_options options = {.struct_size = sizeof options, .bind = "127.0.0.1:0", .node = &node};
    write_file("old", &old_file);
    *first = (struct member){.is_open = true};
    assert_int_equal(selkie_uv_init(&loop, &first->handle), 0);
    first->handle.data = first;
    assert_int_equal(selkie_uv_start(&first->handle, &options), 0);
    assert_int_equal(selkie_uv_kv_merge(&first->handle, "old"), UV_ECANCELED);
    UNTIL(!first->is_open);
}

/* ---- Access ---- */

/* Returns the mode of the new file. */
static unsigned start_and_rewrite(const char *name) {
    struct stat before, after;
    assert_int_equal(stat(name, &before), 0);
    START(first, .file = name, .keys = "o");
    set(first, "flag", "new");
    stop(first);
    assert_int_equal(stat(name, &after), 0);
    assert_int_not_equal(after.st_ino, before.st_ino);
    return after.st_mode & 0777;
}

FIXTURE_TEST(the_file_keeps_its_acl_and_its_group_but_others_lose_their_access) {
    struct acl found;
    write_file("kv", file_of_version_0_3()); /* which the first write replaces */
    const struct acl acl = set_acl("kv", ACCESS_ACL, 0);
    assert_int_equal(start_and_rewrite("kv"), 0660);
    assert_int_equal(getxattr("kv", ACCESS_ACL, &found, sizeof found), sizeof found);
    assert_memory_equal(&found, &acl, sizeof acl);

    write_file("kv", file_of_version_0_3());
    assert_int_equal(removexattr("kv", ACCESS_ACL), 0);
    assert_int_equal(chmod("kv", 0644), 0);
    assert_int_equal(start_and_rewrite("kv"), 0640);
}

int main(void) {
    return tests_run(make_old_file, NULL);
}
