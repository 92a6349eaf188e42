/* Files that are replaced: at each moment they have the old or the new contents, also after a power failure.
 *
 * The system calls that change files come here first. From them follows what a disk may hold when the power fails: data
 * that was not synced can be anything, and a new name counts only when its folder was synced. */
#define _GNU_SOURCE
#include "selkie/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "acl.h"
#include "common/skip.h"

enum { INODES = 8 };

static char folder[100], path[120];

static const char old_text[] = "the old contents", new_text[] = "new contents, which are longer than the old ones";

/* ---- What the disk holds ---- */

static _Thread_local struct {
    bool is_watched;
    unsigned steps;
    ino_t dirty[INODES]; /* files with data that is not synced */
    size_t dirty_count;
    ino_t named[INODES]; /* files that the path may lead to after a power failure */
    size_t named_count;
} disk;

static unsigned dies_at; /* the step at which the process is killed; 0: never */
static int rename_error, directory_sync_error, acl_error, chmod_error;
static void (*in_next_sync)(void);
static unsigned sync_us;                     /* how long fsync takes */
static _Thread_local size_t room = SIZE_MAX; /* on the disk, for all that is written */

static ino_t inode_of(const char *name) {
    struct stat about;
    return stat(name, &about) == 0 ? about.st_ino : 0;
}

static void must_be_whole(void) {
    for (size_t i = 0; i < disk.named_count; i++) {
        for (size_t j = 0; j < disk.dirty_count; j++) {
            assert_true(disk.named[i] != disk.dirty[j]);
        }
    }
}

static void step(void) {
    if (++disk.steps == dies_at) {
        _exit(9);
    }
    if (disk.is_watched) {
        must_be_whole();
    }
}

static ino_t clean(int file) {
    struct stat about;
    size_t kept = 0;
    (void)fstat(file, &about);
    for (size_t i = 0; i < disk.dirty_count; i++) {
        if (disk.dirty[i] != about.st_ino) {
            disk.dirty[kept++] = disk.dirty[i];
        }
    }
    disk.dirty_count = kept;
    return about.st_ino;
}

static void soil(int file) {
    ino_t inode = clean(file);
    disk.dirty[disk.dirty_count++] = inode;
}

/* ---- System calls ---- */

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name) */

ssize_t write(int file, const void *bytes, size_t size) {
    step();
    if (size > room) {
        errno = ENOSPC;
        return -1;
    }
    room -= room == SIZE_MAX ? 0 : size;
    soil(file);
    return syscall(SYS_write, file, bytes, size > 5 && disk.is_watched ? 5 : size);
}

int ftruncate(int file, off_t size) {
    step();
    soil(file);
    return (int)syscall(SYS_ftruncate, file, size);
}

int fsync(int file) {
    struct stat about;
    step();
    clean(file);
    usleep(sync_us);
    if (in_next_sync != NULL) {
        void (*function)(void) = in_next_sync;
        in_next_sync = NULL;
        function();
    }
    if (fstat(file, &about) == 0 && S_ISDIR(about.st_mode)) {
        if (directory_sync_error != 0) {
            errno = directory_sync_error;
            return -1;
        }
        disk.named[0] = inode_of(path);
        disk.named_count = 1;
    }
    return 0;
}

int rename(const char *from, const char *to) {
    step();
    if (rename_error != 0) {
        errno = rename_error;
        return -1;
    }
    disk.named[disk.named_count++ % INODES] = inode_of(from);
    int result = (int)syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0);
    step();
    return result;
}

int fsetxattr(int file, const char *name, const void *value, size_t size, int flags) {
    if (acl_error != 0) {
        errno = acl_error;
        return -1;
    }
    return (int)syscall(SYS_fsetxattr, file, name, value, size, flags);
}

int fchmod(int file, mode_t mode) {
    if (chmod_error != 0) {
        errno = chmod_error;
        return -1;
    }
    return (int)syscall(SYS_fchmod, file, mode);
}

/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */

/* ---- Files ---- */

static void put(const char *name, const char *text) {
    FILE *file = fopen(name, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static void must_have(const char *name, const char *expected) {
    char text[200] = "";
    FILE *file = fopen(name, "r");
    assert_non_null(file);
    (void)!fread(text, 1, sizeof text - 1, file);
    fclose(file);
    assert_string_equal(text, expected);
}

/* Returns how many files there are, and removes them if that is wanted. */
static unsigned count_files(bool are_removed) {
    DIR *entries = opendir(folder);
    unsigned count = 0;
    assert_non_null(entries);
    for (const struct dirent *entry; (entry = readdir(entries)) != NULL;) {
        char name[400];
        snprintf(name, sizeof name, "%s/%s", folder, entry->d_name);
        count += entry->d_name[0] != '.';
        if (are_removed && entry->d_name[0] != '.') {
            assert_int_equal(unlink(name), 0);
        }
    }
    closedir(entries);
    return count;
}

static int replace(const char *name, bool *is_in_place) {
    return selkie_file_replace(name, new_text, strlen(new_text), is_in_place);
}

static int begin(void **state) {
    (void)state;
    snprintf(folder, sizeof folder, "/tmp/selkie-file-XXXXXX");
    if (mkdtemp(folder) == NULL) {
        return -1;
    }
    snprintf(path, sizeof path, "%s/file", folder);
    memset(&disk, 0, sizeof disk);
    dies_at = 0;
    rename_error = directory_sync_error = acl_error = chmod_error = 0;
    in_next_sync = NULL;
    sync_us = 0;
    room = SIZE_MAX;
    put(path, old_text);
    return 0;
}

static int end(void **state) {
    (void)state;
    (void)count_files(true);
    return rmdir(folder);
}

/* ---- Tests ---- */

TEST_WITH(a_power_failure_leaves_the_old_or_the_new_contents, begin, end) {
    disk.named[disk.named_count++] = inode_of(path);
    disk.is_watched = true;
    assert_int_equal(replace(path, NULL), 0);
    must_be_whole();
    disk.is_watched = false;
    assert_int_equal(disk.named_count, 1); /* the folder is synced */
    assert_int_equal(disk.dirty_count, 0);
    assert_true(disk.steps > 10);
    must_have(path, new_text);
}

/* Killed at each step in turn. The next write leaves no other file. */
TEST_WITH(a_killed_process_leaves_the_old_or_the_new_contents, begin, end) {
    int status = 1;
    for (unsigned at = 1; status != 0; at++) {
        put(path, old_text);
        pid_t child = fork();
        if (child == 0) {
            dies_at = disk.steps + at;
            _exit(replace(path, NULL));
        }
        assert_true(child > 0);
        assert_int_equal(waitpid(child, &status, 0), child);
        assert_true(at < 20);
        struct stat about;
        assert_int_equal(stat(path, &about), 0);
        must_have(path, about.st_size == (off_t)strlen(old_text) ? old_text : new_text);
        assert_int_equal(replace(path, NULL), 0);
        must_have(path, new_text);
        assert_int_equal(count_files(false), 1);
    }
}

TEST_WITH(links_and_modes_stay, begin, end) {
    char link[120], second[120], missing[120];
    struct stat about;
    snprintf(link, sizeof link, "%s/link", folder);
    snprintf(second, sizeof second, "%s/second", folder);
    snprintf(missing, sizeof missing, "%s/missing", folder);
    assert_int_equal(symlink("file", link), 0);
    assert_int_equal(symlink(link, second), 0);
    assert_int_equal(chmod(path, 0640), 0);
    assert_int_equal(replace(second, NULL), 0);
    must_have(path, new_text);
    assert_int_equal(lstat(link, &about), 0);
    assert_true(S_ISLNK(about.st_mode));
    assert_int_equal(stat(path, &about), 0);
    assert_int_equal(about.st_mode & 0777, 0640);

    assert_int_equal(unlink(path), 0); /* links to nothing */
    assert_int_equal(replace(second, NULL), 0);
    assert_int_equal(stat(path, &about), 0);
    assert_int_equal(about.st_mode & 0777, 0600);
    assert_int_equal(symlink("missing", missing), 0);
    assert_int_equal(replace(missing, NULL), -ELOOP);
    assert_int_equal(replace(folder, NULL), -EISDIR);
}

TEST_WITH(a_file_with_several_names_keeps_them, begin, end) {
    char other[120];
    bool is_in_place = false;
    snprintf(other, sizeof other, "%s/other", folder);
    assert_int_equal(link(path, other), 0);
    assert_int_equal(replace(path, &is_in_place), 0);
    assert_true(is_in_place);
    must_have(other, new_text);
}

TEST_WITH(saving_leaves_the_old_contents_to_other_names, begin, end) {
    char other[120];
    bool is_in_place = true;
    snprintf(other, sizeof other, "%s/other", folder);
    assert_int_equal(link(path, other), 0);
    assert_int_equal(selkie_file_save(path, new_text, strlen(new_text), &is_in_place), 0);
    assert_false(is_in_place);
    must_have(path, new_text);
    must_have(other, old_text);
}

TEST_WITH(only_saving_removes_the_access_of_others, begin, end) {
    static const int rename_errors[] = {0, EBUSY}; /* the second file is written in place */
    for (size_t i = 0; i < sizeof rename_errors / sizeof *rename_errors; i++) {
        struct stat about;
        rename_error = rename_errors[i];
        assert_int_equal(chmod(path, 0666), 0);
        assert_int_equal(replace(path, NULL), 0);
        assert_int_equal(stat(path, &about), 0);
        assert_int_equal(about.st_mode & 0777, 0666);
        assert_int_equal(selkie_file_save(path, "short", 5, NULL), 0);
        assert_int_equal(stat(path, &about), 0);
        assert_int_equal(about.st_mode & 0777, 0660);
    }
}

/* EROFS from an earlier step would lead to a write in place. */
TEST_WITH(a_failed_sync_of_the_directory_is_an_error, begin, end) {
    directory_sync_error = EIO;
    assert_int_equal(replace(path, NULL), -EIO);
    directory_sync_error = EROFS;
    assert_int_equal(replace(path, NULL), -EROFS);
    directory_sync_error = EINVAL; /* the file system cannot sync directories */
    assert_int_equal(replace(path, NULL), 0);
    assert_int_equal(count_files(false), 1);
}

/* As if it were mounted by itself. */
TEST_WITH(a_file_that_cannot_be_renamed_over_is_written_in_place, begin, end) {
    bool is_in_place = false;
    ino_t inode = inode_of(path);
    rename_error = EBUSY;
    assert_int_equal(replace(path, &is_in_place), 0);
    assert_true(is_in_place);
    assert_true(inode_of(path) == inode);
    must_have(path, new_text);
    assert_int_equal(selkie_file_replace(path, "short", 5, &is_in_place), 0);
    must_have(path, "short");
    assert_int_equal(count_files(false), 1);
}

/* As on an SMB share, and on some FUSE mounts. */
TEST_WITH(a_file_is_created_and_replaced_where_chmod_is_refused, begin, end) {
    static const int errors[] = {EPERM, ENOTSUP};
    for (size_t i = 0; i < sizeof errors / sizeof *errors; i++) {
        bool is_in_place;
        chmod_error = errors[i];
        assert_int_equal(unlink(path), 0);
        assert_int_equal(replace(path, NULL), 0);
        must_have(path, new_text);
        assert_int_equal(selkie_file_save(path, "short", 5, &is_in_place), 0);
        assert_false(is_in_place);
        must_have(path, "short");
        assert_int_equal(count_files(false), 1);
    }
}

/* Whoever has left it can still read it through another name. */
TEST_WITH(the_contents_never_enter_a_temporary_file_that_was_there_before, begin, end) {
    char leftover[140], other[120];
    snprintf(leftover, sizeof leftover, "%s.selkie.new", path);
    snprintf(other, sizeof other, "%s/other", folder);
    put(other, "foreign");
    assert_int_equal(link(other, leftover), 0);
    assert_int_equal(replace(path, NULL), 0);
    must_have(path, new_text);
    must_have(other, "foreign");
    assert_int_equal(count_files(false), 2);
}

TEST_WITH(a_full_disk_leaves_the_old_contents, begin, end) {
    for (unsigned i = 0; i < 2; i++) {
        rename_error = i == 0 ? 0 : EBUSY;
        room = i == 0 ? 5 : strlen(new_text) + 5; /* the other file fits, and then the longer end does not */
        assert_int_equal(replace(path, NULL), -ENOSPC);
        must_have(path, old_text);
        assert_int_equal(count_files(false), 1);
    }
}

TEST_WITH(several_processes_can_write_the_same_file, begin, end) {
    enum { PROCESSES = 4, TIMES = 100 };
    static char text[PROCESSES][5000];
    pid_t children[PROCESSES];
    for (unsigned i = 0; i < PROCESSES; i++) {
        memset(text[i], 'a' + (int)i, sizeof text[i]);
        children[i] = fork();
        for (unsigned j = 0; children[i] == 0 && j < TIMES; j++) {
            if (selkie_file_replace(path, text[i], sizeof text[i], NULL) != 0) {
                _exit(1);
            }
        }
        if (children[i] == 0) {
            _exit(0);
        }
    }
    for (unsigned i = 0, status; i < PROCESSES; i++) {
        static char found[5001];
        FILE *file = fopen(path, "r");
        size_t size = fread(found, 1, sizeof found, file);
        fclose(file);
        assert_true(size == strlen(old_text) || (size == 5000 && memcmp(found, text[found[0] - 'a'], size) == 0));
        assert_int_equal(waitpid(children[i], (int *)&status, 0), children[i]);
        assert_int_equal(status, 0);
    }
    assert_int_equal(count_files(false), 1);
}

/* Returns the number of writes that failed, were not atomic, or left an incomplete file. */
static void *replace_and_read(void *unused) {
    uintptr_t faults = 0;
    (void)unused;
    for (unsigned i = 0; i < 20; i++) {
        struct stat about;
        bool is_in_place;
        disk.dirty_count = 0;
        faults += replace(path, &is_in_place) != 0 || is_in_place;
        faults += stat(path, &about) != 0 || about.st_size != (off_t)strlen(new_text);
    }
    return (void *)faults;
}

/* There are more threads than names for temporary files. */
TEST_WITH(several_threads_can_write_the_same_file, begin, end) {
    pthread_t threads[12];
    uintptr_t faults = 0;
    sync_us = 1000;
    for (size_t i = 0; i < sizeof threads / sizeof *threads; i++) {
        assert_int_equal(pthread_create(&threads[i], NULL, replace_and_read, NULL), 0);
    }
    for (size_t i = 0; i < sizeof threads / sizeof *threads; i++) {
        void *count;
        pthread_join(threads[i], &count);
        faults += (uintptr_t)count;
    }
    assert_int_equal(faults, 0);
    assert_int_equal(count_files(false), 1);
}

/* ---- Writers in place ---- */

static pthread_t second_writer;
static atomic_bool has_second_writer_ended;

static void *replace_with_old_text(void *result) {
    *(int *)result = selkie_file_replace(path, old_text, strlen(old_text), NULL);
    has_second_writer_ended = true;
    return NULL;
}

static int second_result;
static bool has_second_writer_overtaken;

/* No state shows that the second writer waits, so it gets ample time to overtake. */
static void start_second_writer(void) {
    assert_int_equal(pthread_create(&second_writer, NULL, replace_with_old_text, &second_result), 0);
    usleep(300000);
    has_second_writer_overtaken = has_second_writer_ended;
}

static void add_hard_link(void) {
    char other[120];
    snprintf(other, sizeof other, "%s/other", folder);
    assert_int_equal(link(path, other), 0);
}

TEST_WITH(writers_in_place_take_turns, begin, end) {
    add_hard_link();
    in_next_sync = start_second_writer;
    assert_int_equal(replace(path, NULL), 0);
    assert_int_equal(pthread_join(second_writer, NULL), 0);
    assert_false(has_second_writer_overtaken);
    assert_int_equal(second_result, 0);
    must_have(path, old_text);
}

static pid_t idle_child;

static void fork_idle_child(void) {
    idle_child = fork();
    if (idle_child == 0) {
        pause();
        _exit(0);
    }
}

TEST_WITH(a_fork_during_a_write_in_place_does_not_hold_up_later_writers, begin, end) {
    add_hard_link();
    in_next_sync = fork_idle_child;
    const int first_error = replace(path, NULL), second_error = replace(path, NULL);
    assert_true(idle_child > 0);
    assert_int_equal(kill(idle_child, SIGKILL), 0);
    assert_int_equal(waitpid(idle_child, NULL, 0), idle_child);
    assert_int_equal(first_error, 0);
    assert_int_equal(second_error, 0);
}

/* ---- ACLs ---- */

static void must_have_mode_without_acl(unsigned mode) {
    struct stat about;
    assert_int_equal(stat(path, &about), 0);
    assert_int_equal(about.st_mode & 0777, mode);
    assert_int_equal(getxattr(path, ACCESS_ACL, NULL, 0), -1);
}

TEST_WITH(a_file_keeps_its_acl, begin, end) {
    struct acl found;
    bool is_in_place;
    const struct acl acl = set_acl(path, ACCESS_ACL, 0);
    assert_int_equal(replace(path, &is_in_place), 0);
    assert_false(is_in_place);
    assert_int_equal(getxattr(path, ACCESS_ACL, &found, sizeof found), sizeof found);
    assert_memory_equal(&found, &acl, sizeof acl);
}

TEST_WITH(a_file_does_not_gain_the_default_acl_of_its_directory, begin, end) {
    assert_int_equal(chmod(path, 0640), 0);
    (void)set_acl(folder, "system.posix_acl_default", 0);
    assert_int_equal(replace(path, NULL), 0);
    must_have_mode_without_acl(0640);
}

/* As in a rootless container that lacks the user. */
TEST_WITH(if_the_acl_is_refused_the_file_is_written_and_its_group_gains_nothing, begin, end) {
    acl_error = EINVAL;
    (void)set_acl(path, ACCESS_ACL, 0);
    assert_int_equal(replace(path, NULL), 0);
    must_have(path, new_text);
    must_have_mode_without_acl(0600);
    (void)set_acl(path, ACCESS_ACL, READ);
    assert_int_equal(replace(path, NULL), 0);
    must_have_mode_without_acl(0640);
}

TEST_WITH(a_full_disk_does_not_cost_the_acl, begin, end) {
    (void)set_acl(path, ACCESS_ACL, 0);
    acl_error = ENOSPC;
    assert_int_equal(replace(path, NULL), -ENOSPC);
    must_have(path, old_text);
}
