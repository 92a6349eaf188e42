/* The store's file, through nodes in threads. The system calls that change files come here first, so that the disk can
 * be full or slow, and so that we know what a power failure would lose. */
#define _GNU_SOURCE
#include "stores.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "selkie/uv.h"

static char directory[100], path[120];

/* ---- The disk ---- */

static struct {
    atomic_bool is_full, is_stuck, fails_to_sync, is_emptied_in_sync, is_removed_in_sync;
    atomic_bool is_emptied_in_directory_sync, is_removed_in_directory_sync, fails_to_describe_lock;
    atomic_bool has_unsynced_data, has_unsynced_name, has_renamed_unsynced_data;
} disk;

static bool has_type(int file, mode_t type) {
    struct stat about;
    return file > STDERR_FILENO && fstat(file, &about) == 0 && (about.st_mode & S_IFMT) == type;
}

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name) */

ssize_t write(int file, const void *bytes, size_t size) {
    if (has_type(file, S_IFREG)) {
        while (disk.is_stuck) {
            poll(NULL, 0, 1);
        }
        disk.has_unsynced_data = true;
        if (disk.is_full) {
            (void)syscall(SYS_write, file, bytes, size / 2);
            errno = ENOSPC;
            return -1;
        }
    }
    return syscall(SYS_write, file, bytes, size);
}

int fsync(int file) {
    if (disk.fails_to_sync) {
        errno = EIO;
        return -1;
    }
    if (has_type(file, S_IFREG) && atomic_exchange(&disk.is_emptied_in_sync, false)) {
        return ftruncate(file, 0);
    }
    if (has_type(file, S_IFREG) && atomic_exchange(&disk.is_removed_in_sync, false)) {
        return unlink(path);
    }
    if (has_type(file, S_IFDIR) && atomic_exchange(&disk.is_emptied_in_directory_sync, false)) {
        return truncate(path, 0);
    }
    if (has_type(file, S_IFDIR) && atomic_exchange(&disk.is_removed_in_directory_sync, false)) {
        return unlink(path);
    }
    *(has_type(file, S_IFDIR) ? &disk.has_unsynced_name : &disk.has_unsynced_data) = false;
    return 0;
}

int rename(const char *from, const char *to) {
    disk.has_renamed_unsynced_data |= disk.has_unsynced_data;
    disk.has_unsynced_name = true;
    return (int)syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0);
}

int lstat(const char *name, struct stat *about) {
    if (disk.fails_to_describe_lock && strstr(name, ".lock") != NULL) {
        errno = EIO;
        return -1;
    }
    return fstatat(AT_FDCWD, name, about, AT_SYMLINK_NOFOLLOW);
}

/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */

static void assert_all_is_synced(void) {
    assert_false(disk.has_unsynced_data || disk.has_unsynced_name || disk.has_renamed_unsynced_data);
}

/* ---- Files ---- */

static int make_directory(void **state) {
    (void)state;
    disk.is_full = disk.is_stuck = disk.fails_to_sync = disk.is_emptied_in_sync = disk.is_removed_in_sync = false;
    disk.is_emptied_in_directory_sync = disk.is_removed_in_directory_sync = disk.fails_to_describe_lock = false;
    disk.has_unsynced_data = disk.has_unsynced_name = disk.has_renamed_unsynced_data = false;
    snprintf(directory, sizeof directory, "/tmp/selkie-kv-XXXXXX");
    assert_non_null(mkdtemp(directory));
    snprintf(path, sizeof path, "%s/kv", directory);
    return 0;
}

static int remove_directory(void **state) {
    (void)state;
    DIR *names = opendir(directory);
    for (struct dirent *name; names != NULL && (name = readdir(names)) != NULL;) {
        (void)unlinkat(dirfd(names), name->d_name, 0);
    }
    return names != NULL && closedir(names) == 0 ? rmdir(directory) : -1;
}

static const char *beside(const char *suffix) {
    static char name[140];
    snprintf(name, sizeof name, "%s%s", path, suffix);
    return name;
}

struct content {
    size_t size;
    char bytes[8192];
};

static struct content read_file(const char *name) {
    struct content content = {0};
    FILE *file = fopen(name, "r");
    assert_non_null(file);
    content.size = fread(content.bytes, 1, sizeof content.bytes, file);
    fclose(file);
    assert_true(content.size < sizeof content.bytes);
    return content;
}

static void write_file(const struct content *content) {
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(fwrite(content->bytes, 1, content->size, file), content->size);
    assert_int_equal(fclose(file), 0);
}

static void assert_file_is(const char *name, const struct content *expected) {
    struct content found = read_file(name);
    assert_int_equal(found.size, expected->size);
    assert_memory_equal(found.bytes, expected->bytes, expected->size);
}

static unsigned mode_of(const char *name) {
    struct stat about;
    assert_int_equal(stat(name, &about), 0);
    return about.st_mode & 0777;
}

/* ---- Nodes ---- */

static void assert_refused(struct selkie_thread_options options, int error, const char *why) {
    char message[SELKIE_ERRMSG_SIZE];
    selkie_thread *thread;
    assert_int_equal(selkie_thread_new(&thread, &options, message), error);
    if (strstr(message, why) == NULL) {
        fail_msg("%s", message);
    }
}

static void assert_stored(const char *key, const char *value) {
    selkie_thread *thread = start_store(NULL, path);
    assert_value(thread, key, value);
    stop(thread);
}

static void await_healing(selkie_thread *thread) {
    for (uint64_t begin = selkie_clock_us(); selkie_thread_kv_wait(thread, DEADLINE) != 0; poll(NULL, 0, 20)) {
        assert_true(selkie_clock_us() - begin < DEADLINE);
    }
}

/* ---- The file ---- */

#define WITH_DIRECTORY(name) TEST_WITH(name, make_directory, remove_directory)

WITH_DIRECTORY(a_confirmed_write_survives_a_power_failure) {
    static char value[SELKIE_KV_VALUE_MAX];
    selkie_thread *thread = start_store(NULL, path);
    for (unsigned i = 0; i < 40; i++) { /* enough for appends and rewrites */
        memset(value, (int)('A' + i), sizeof value - 1);
        store(thread, "key", value);
    }
    stop(thread);
    assert_all_is_synced();
    assert_int_equal(mode_of(path), 0600);
    thread = start_store(NULL, path);
    assert_value(thread, "key", value);
    store(thread, "rewritten", "1");
    assert_all_is_synced();
    store(thread, "appended", "2");
    assert_all_is_synced();
    stop(thread);
}

WITH_DIRECTORY(closing_without_leaving_writes_the_rest) {
    static char value[SELKIE_KV_VALUE_MAX];
    char key[20];
    uv_loop_t loop;
    selkie_uv member;
    struct selkie_node_options node = {.struct_size = sizeof node, .kv_size = SELKIE_KV_SIZE_DEFAULT};
    struct selkie_uv_options options = {
        .struct_size = sizeof options, .bind = "127.0.0.1:0", .node = &node, .kv_path = path, .seeds = "a:b:c"};
    memset(value, 'v', sizeof value - 1);
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(selkie_uv_init(&loop, &member), 0);
    assert_int_equal(selkie_uv_start(&member, &options), UV_EINVAL); /* which must not keep the lock */
    options.seeds = NULL;
    assert_int_equal(selkie_uv_start(&member, &options), 0);
    for (unsigned i = 0; i < 50; i++) { /* more than fits into one write */
        snprintf(key, sizeof key, "%u", i);
        struct selkie_kv_entry entry = entry_with(key, value);
        assert_int_equal(selkie_node_kv_set(member.node, &entry), 0);
    }
    selkie_uv_close(&member, NULL);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
    assert_all_is_synced();
    assert_stored(key, value);
}

/* Returns a file in which "first", "second" and "third" are in separate blocks. */
static struct content make_file(void) {
    selkie_thread *thread = start_store(NULL, path);
    store(thread, "first", "1");
    store(thread, "second", "2");
    store(thread, "third", "3");
    struct content content = read_file(path);
    stop(thread);
    return content;
}

WITH_DIRECTORY(writes_after_a_torn_end_are_not_lost) {
    struct content content = make_file();
    content.size = (size_t)((char *)memmem(content.bytes, content.size, "third", 5) - content.bytes);
    write_file(&content);
    assert_int_equal(chmod(path, 0644), 0);
    selkie_thread *thread = start_store(NULL, path);
    assert_int_equal(mode_of(path), 0640);
    assert_value(thread, "second", "2");
    assert_value(thread, "third", NULL);
    set(thread, "fourth", "4");
    stop(thread);
    assert_stored("fourth", "4");
    assert_int_not_equal(access(beside(".damaged"), F_OK), 0);
}

WITH_DIRECTORY(each_damaged_file_is_kept_aside) {
    static const char *const suffixes[] = {".damaged", ".damaged2"};
    struct content content = make_file();
    *(char *)memmem(content.bytes, content.size, "second", 6) ^= 1;
    for (unsigned i = 0; i < 2; i++) {
        write_file(&content);
        selkie_thread *thread = start_store(NULL, path);
        await_log(thread, beside(suffixes[i]));
        assert_value(thread, "first", "1");
        assert_value(thread, "third", NULL);
        store(thread, "fourth", "4");
        stop(thread);
        assert_file_is(beside(suffixes[i]), &content);
        assert_stored("fourth", "4");
    }
}

WITH_DIRECTORY(a_file_whose_last_block_is_damaged_is_kept_aside) {
    struct content content = make_file();
    *(char *)memmem(content.bytes, content.size, "third", 5) ^= 1;
    write_file(&content);
    selkie_thread *thread = start_store(NULL, path);
    assert_file_is(beside(".damaged"), &content);
    await_log(thread, beside(".damaged"));
    assert_value(thread, "second", "2");
    stop(thread);
}

WITH_DIRECTORY(zeros_at_the_start_of_the_file_are_damage) {
    const struct content whole = make_file();
    const struct {
        size_t first_zero, zero_count, size;
    } cases[] = {{0, 12, whole.size}, {0, 64, whole.size}, {0, whole.size, whole.size}, {4, 60, whole.size}, {0, 3, 3}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct content content = whole;
        memset(content.bytes + cases[i].first_zero, 0, cases[i].zero_count);
        content.size = cases[i].size;
        write_file(&content);
        selkie_thread *thread = start_store(NULL, path);
        await_log(thread, beside(".damaged"));
        store(thread, "fourth", "4");
        stop(thread);
        assert_file_is(beside(".damaged"), &content);
        assert_stored("fourth", "4");
        assert_int_equal(unlink(beside(".damaged")), 0);
    }
}

WITH_DIRECTORY(a_file_that_is_not_ours_stays_as_it_is) {
    static const struct content foreign = {35, "root:x:0:0:root:/root:/usr/bin/bash"};
    write_file(&foreign);
    assert_int_equal(chmod(path, 0644), 0);
    assert_refused(store_options(NULL, path), SELKIE_NODE_E_BAD_KV_FILE, "not the file of a key-value store");
    assert_file_is(path, &foreign);
    assert_int_equal(mode_of(path), 0644);
    assert_int_not_equal(access(beside(".lock"), F_OK), 0);
}

WITH_DIRECTORY(a_file_of_a_later_version_stays_as_it_is) {
    static const struct content later = {28, "selkiekv\0\0\0\377saltsalt\207\231\25\233\62\114\153\313"};
    write_file(&later);
    assert_refused(store_options(NULL, path), SELKIE_NODE_E_BAD_KV_FILE, "a later version");
    assert_file_is(path, &later);
}

WITH_DIRECTORY(unusable_paths_are_refused) {
    assert_refused(store_options(NULL, directory), SELKIE_NODE_E_BAD_KV_FILE, "directory");
    assert_refused(store_options(NULL, beside("-missing/kv")), SELKIE_NODE_E_BAD_KV_FILE, "no such file");
    assert_int_equal(mkfifo(beside(".fifo"), 0600), 0);
    assert_refused(store_options(NULL, beside(".fifo")), SELKIE_NODE_E_BAD_KV_FILE, "expected a regular file");
    struct selkie_thread_options options = store_options(NULL, path);
    options.snapshot_path = path;
    assert_refused(options, SELKIE_NODE_E_BAD_KV_FILE, "it is the snapshot");
    options.kv_size = 0;
    assert_refused(options, SELKIE_NODE_E_INVALID, "set kv_size");
}

WITH_DIRECTORY(a_second_node_cannot_use_the_file_under_any_name) {
    assert_int_equal(symlink("kv", beside(".link")), 0);
    selkie_thread *thread = start_store(NULL, beside(".link"));
    store(thread, "key", "value"); /* replaces the file */
    assert_refused(store_options(NULL, path), SELKIE_NODE_E_BAD_KV_FILE, "another member is using it");
    assert_refused(store_options(NULL, beside(".link")), SELKIE_NODE_E_BAD_KV_FILE, "another member is using it");
    stop(thread);
    assert_stored("key", "value");
}

WITH_DIRECTORY(a_rewrite_takes_a_removed_lock_again) {
    selkie_thread *thread = start_store(NULL, path);
    assert_true(unlink(path) == 0 && unlink(beside(".lock")) == 0);
    store(thread, "key", "value");
    assert_int_equal(access(beside(".lock"), F_OK), 0);
    assert_refused(store_options(NULL, path), SELKIE_NODE_E_BAD_KV_FILE, "another member is using it");
    stop(thread);
    assert_stored("key", "value");
}

WITH_DIRECTORY(an_error_of_the_disk_is_not_reported_as_the_lock_of_another_node) {
    selkie_thread *thread = start_store(NULL, path);
    store(thread, "key", "old");
    disk.fails_to_describe_lock = true;
    assert_int_equal(unlink(path), 0); /* so the next write is a rewrite, which checks the lock */
    set(thread, "key", "value");
    await_log(thread, "i/o error");
    disk.fails_to_describe_lock = false;
    (void)selkie_thread_stop(thread, SELKIE_MS(100));
}

WITH_DIRECTORY(a_rewrite_spares_the_file_of_a_node_that_has_taken_the_lock) {
    selkie_thread *first = start_store(NULL, path);
    assert_true(unlink(path) == 0 && unlink(beside(".lock")) == 0);
    selkie_thread *second = start_store(NULL, path);
    store(second, "key", "second");
    set(first, "key", "first");
    assert_int_equal(selkie_thread_kv_wait(first, DEADLINE), SELKIE_NODE_E_KV_NOT_STORED);
    await_log(first, "another member is using it");
    (void)selkie_thread_stop(first, SELKIE_MS(100));
    stop(second);
    assert_stored("key", "second");
}

WITH_DIRECTORY(a_child_gets_errors_and_does_not_keep_the_lock) {
    int ready[2], release[2], status;
    char byte = 0;
    struct selkie_kv_entry *entry;
    selkie_thread *thread = start_store(NULL, path);
    store(thread, "key", "value");
    assert_true(pipe(ready) == 0 && pipe(release) == 0);
    pid_t child = fork();
    if (child == 0) {
        bool is_refused = selkie_thread_kv_get(thread, "key", &entry) == SELKIE_NODE_E_FORKED &&
                          selkie_thread_kv_wait(thread, 0) == SELKIE_NODE_E_FORKED &&
                          selkie_thread_kv_merge(thread, path, NULL) == SELKIE_NODE_E_FORKED &&
                          selkie_thread_kv_wait_synced(thread, UINT64_MAX) == SELKIE_NODE_E_FORKED;
        close(release[1]);
        _exit(write(ready[1], &byte, 1) == 1 && read(release[0], &byte, 1) == 0 && is_refused ? 0 : 1);
    }
    assert_int_equal(read(ready[0], &byte, 1), 1);
    assert_refused(store_options(NULL, path), SELKIE_NODE_E_BAD_KV_FILE, "another member is using it");
    stop(thread);
    assert_stored("key", "value");
    close(release[1]);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

/* exit runs the destructors of all libraries, which must not wait for threads that only the parent has. */
WITH_DIRECTORY(a_child_can_exit_after_files_were_written) {
    int status;
    struct selkie_thread_options options = store_options(NULL, path);
    options.snapshot_path = beside(".snapshot");
    selkie_thread *thread = start_with(&options);
    store(thread, "key", "value");
    stop(thread);
    assert_int_equal(unlink(beside(".snapshot")), 0);
    fflush(NULL);
    pid_t child = fork();
    if (child == 0) {
        signal(SIGSEGV, SIG_DFL); /* cmocka would go on with the next test */
        alarm(60);
        exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

WITH_DIRECTORY(a_full_disk_fails_waits_until_it_has_space_again) {
    struct selkie_kv_status status;
    selkie_thread *thread = start_store(NULL, path);
    store(thread, "before", "1");
    disk.is_full = true;
    set(thread, "during", "2");
    assert_int_equal(selkie_thread_kv_wait(thread, DEADLINE), SELKIE_NODE_E_KV_NOT_STORED);
    await_log(thread, "no space left on device");
    assert_int_equal(selkie_thread_kv_get_status(thread, &status), 0);
    assert_true(status.is_file_failing);
    disk.is_full = false;
    await_healing(thread);
    assert_all_is_synced();
    assert_int_equal(selkie_thread_kv_get_status(thread, &status), 0);
    assert_false(status.is_file_failing);
    stop(thread);
    assert_stored("during", "2");
}

WITH_DIRECTORY(a_run_on_a_full_disk_leaves_the_file_intact) {
    struct content content = make_file();
    write_file(&content);
    disk.is_full = true;
    selkie_thread *thread = start_store(NULL, path);
    set(thread, "lost", "1");
    assert_int_equal(selkie_thread_kv_wait(thread, DEADLINE), SELKIE_NODE_E_KV_NOT_STORED);
    (void)selkie_thread_stop(thread, SELKIE_MS(100));
    assert_file_is(path, &content);
    assert_int_not_equal(access(beside(".new"), F_OK), 0);
}

WITH_DIRECTORY(a_write_is_not_confirmed_if_the_sync_fails_or_the_file_is_gone) {
    selkie_thread *thread = start_store(NULL, path);
    store(thread, "first", "1");
    assert_int_equal(unlink(path), 0);
    set(thread, "second", "2");
    await_healing(thread);
    struct content content = read_file(path);
    assert_non_null(memmem(content.bytes, content.size, "first", 5));
    disk.fails_to_sync = true;
    set(thread, "third", "3");
    assert_int_equal(selkie_thread_kv_wait(thread, DEADLINE), SELKIE_NODE_E_KV_NOT_STORED);
    disk.fails_to_sync = false;
    stop(thread);
    assert_stored("third", "3");
}

/* Writes while the fault strikes once. A confirmation must mean that the file is whole again. */
static void assert_survives(selkie_thread *thread, atomic_bool *fault) {
    *fault = true;
    set(thread, "b", "2");
    await_healing(thread);
    await_log(thread, "another program has changed or removed it");
    stop(thread);
    assert_false(*fault);
    assert_stored("a", "1");
    assert_stored("b", "2");
}

WITH_DIRECTORY(a_file_that_is_emptied_during_a_sync_is_written_again) {
    selkie_thread *thread = start_store(NULL, path);
    store(thread, "a", "1");
    assert_survives(thread, &disk.is_emptied_in_sync);
}

WITH_DIRECTORY(a_file_that_is_removed_during_a_sync_is_written_again) {
    selkie_thread *thread = start_store(NULL, path);
    store(thread, "a", "1");
    assert_survives(thread, &disk.is_removed_in_sync);
}

static void assert_rewrite_survives(atomic_bool *fault) {
    selkie_thread *thread = start_store(NULL, path);
    store(thread, "a", "1");
    assert_int_equal(unlink(path), 0); /* so the next sync is that of a rewrite */
    assert_survives(thread, fault);
}

WITH_DIRECTORY(a_rewrite_that_is_emptied_during_its_sync_is_repeated) {
    assert_rewrite_survives(&disk.is_emptied_in_sync);
}

WITH_DIRECTORY(a_rewrite_that_is_emptied_after_its_rename_is_repeated) {
    assert_rewrite_survives(&disk.is_emptied_in_directory_sync);
}

WITH_DIRECTORY(a_rewrite_that_is_removed_after_its_rename_is_repeated) {
    assert_rewrite_survives(&disk.is_removed_in_directory_sync);
}

WITH_DIRECTORY(a_stuck_disk_blocks_only_waits) {
    selkie_thread *thread = start_store(NULL, path);
    disk.is_stuck = true;
    set(thread, "key", "old");
    assert_int_equal(selkie_thread_kv_wait(thread, SELKIE_MS(200)), SELKIE_NODE_E_KV_NOT_STORED);
    set(thread, "key", "new");
    assert_value(thread, "key", "new");
    disk.is_stuck = false;
    (void)selkie_thread_stop(thread, 0);
    assert_stored("key", "new");
}

static int merge_with_the_lock_held(selkie_node *node, void *thread) {
    (void)node;
    return selkie_thread_kv_merge(thread, path, NULL);
}

WITH_DIRECTORY(a_merge_reaches_watches_and_its_errors_say_what_is_wrong) {
    static char large[3 * SELKIE_KV_SIZE_MIN];
    char message[SELKIE_ERRMSG_SIZE];
    selkie_kv_watch *watch;
    selkie_thread *thread = start_store(NULL, path);
    store(thread, "key", memset(large, 'v', sizeof large - 1));
    stop(thread);
    struct selkie_thread_options options = store_options(NULL, NULL);
    options.kv_size = SELKIE_KV_SIZE_MIN;
    thread = start_with(&options);
    assert_int_equal(selkie_thread_kv_merge(thread, path, NULL), SELKIE_NODE_E_KV_FULL);
    stop(thread);
    thread = start_store(NULL, NULL);
    assert_int_equal(selkie_thread_kv_merge(thread, NULL, message), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_thread_kv_merge(thread, beside(".missing"), message), SELKIE_NODE_E_BAD_KV_FILE);
    assert_non_null(strstr(message, beside(".missing")));
    assert_int_equal(selkie_thread_kv_watch(thread, NULL, &watch), 0);
    assert_int_equal(selkie_thread_kv_merge(thread, path, message), 0);
    selkie_thread_notification_free(await(thread, SELKIE_THREAD_NOTIFY_KV_CHANGED));
    assert_value(thread, "key", large);
    assert_int_equal(selkie_thread_call(thread, merge_with_the_lock_held, thread), 0);
    assert_int_equal(selkie_thread_leave(thread, ENOUGH), 0);
    assert_int_equal(selkie_thread_kv_merge(thread, path, message), SELKIE_NODE_E_LEAVING);
    assert_string_equal(message, selkie_node_strerror(SELKIE_NODE_E_LEAVING));
    stop(thread);
}
