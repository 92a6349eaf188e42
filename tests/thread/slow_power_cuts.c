/* A power cut at each write, fsync and rename of the store's file loses no confirmed write.
 *
 * A node on a thread writes a real file. Its system calls come here first, and keep a model of what the disk holds:
 * - Bytes last only after a successful fsync. Of the others, a part may last, also with a hole of zeros.
 * - A failed fsync turns the unsynced bytes into zeros for good, as it can on Linux.
 * - A rename lasts after the fsync of the directory, and may last earlier.
 * After each call, each file that a power cut could leave is loaded into a new node.
 *
 * `--seed N` selects other writes and faults. The timing of the threads still varies. */
#define _GNU_SOURCE
#include "stores.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/scratch.h"

enum {
    RUNS = 8,    /* of the node, with the same file */
    ROUNDS = 40, /* of writes and a wait, in each run */
    KEYS = 24,
    VALUE_MAX = 16000,
    STORE_SIZE = 1 << 20, /* so small that the file is often rewritten */
    FILE_MAX = 8 << 20,
    PAGE_BYTES = 4096
};

static unsigned first_seed = 1;

struct image {
    size_t size, synced_size;
    char bytes[FILE_MAX];
};

static struct image images[3];

static pthread_mutex_t disk_lock = PTHREAD_MUTEX_INITIALIZER;

static struct disk {
    struct image *temporary; /* "store.new" */
    struct image *named;     /* "store", as programs see it. NULL: it is empty */
    struct image *durable;   /* "store" at the last fsync of the directory */
    unsigned random;
    unsigned failing_percent; /* of the calls */
    bool forgets_file_syncs, forgets_directory_syncs;
    unsigned confirmed[KEYS]; /* the number of each key's latest confirmed write */
    unsigned cuts, renames, faults;
    unsigned losses; /* cuts after which a confirmed write was missing */
} disk;

static unsigned draw(unsigned *random, size_t count) {
    return (unsigned)((size_t)rand_r(random) % count);
}

static const char *key_name(unsigned key, char name[2]) {
    name[0] = (char)('a' + key);
    name[1] = '\0';
    return name;
}

/* ---- Power cuts. The caller holds disk_lock. It is usually the writer's thread, where no test may fail ---- */

static uint64_t stopped_clock(void *ctx) {
    (void)ctx;
    return 1;
}

static int discard_datagram(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    (void)ctx, (void)to, (void)bytes, (void)size;
    return 0;
}

static bool has_confirmed_writes(const selkie_node *node) {
    for (unsigned key = 0; key < KEYS; key++) {
        struct selkie_kv_entry entry;
        char name[2];
        unsigned number = 0;
        if (selkie_node_kv_get(node, key_name(key, name), &entry)) {
            memcpy(&number, entry.value, sizeof number);
        }
        if (number < disk.confirmed[key]) {
            return false;
        }
    }
    return true;
}

static void start_from(const char *bytes, size_t size) {
    const struct selkie_host host = {.struct_size = sizeof host, .now = stopped_clock, .send = discard_datagram};
    struct selkie_node_options options = {.struct_size = sizeof options, .host = &host, .kv_size = STORE_SIZE};
    selkie_node *node;
    enum selkie_kv_file state;
    if (!selkie_inet_parse(&options.address, "127.0.0.1:1")) {
        abort();
    }
    selkie_inet_set_generation(&options.address, selkie_inet_generation_now());
    if (selkie_node_new(&node, &options) != 0 || selkie_node_kv_load(node, bytes, size, &state) != 0) {
        abort();
    }
    disk.cuts++;
    if (!has_confirmed_writes(node)) {
        disk.losses++;
    }
    selkie_node_free(node);
}

static void cut_image(const struct image *image) {
    static char with_hole[FILE_MAX + PAGE_BYTES];
    if (image == NULL) {
        start_from("", 0);
        return;
    }
    start_from(image->bytes, image->synced_size);
    if (image->size > image->synced_size) {
        const size_t at = image->synced_size + draw(&disk.random, image->size - image->synced_size);
        start_from(image->bytes, at);
        memcpy(with_hole, image->bytes, image->size);
        memset(with_hole + at, 0, PAGE_BYTES);
        start_from(with_hole, image->size);
    }
}

static void cut_power(void) {
    cut_image(disk.named);
    if (disk.durable != disk.named) {
        cut_image(disk.durable);
    }
}

/* ---- The model of each call. They return a negative errno if they fail ---- */

static bool is_failing(void) {
    if (draw(&disk.random, 100) >= disk.failing_percent) {
        return false;
    }
    disk.faults++;
    return true;
}

static bool has_name(int file, const char *name) {
    struct stat opened, named;
    if (fstat(file, &opened) != 0 || stat(name, &named) != 0) {
        return false;
    }
    return opened.st_dev == named.st_dev && opened.st_ino == named.st_ino;
}

static struct image *new_image(void) {
    struct image *image = images;
    while (image == disk.named || image == disk.durable) {
        image++;
    }
    image->size = image->synced_size = 0;
    return image;
}

static struct image *image_of(int file) {
    if (has_name(file, "store")) {
        return disk.named;
    }
    if (lseek(file, 0, SEEK_END) == 0) {
        disk.temporary = new_image(); /* a rewrite begins */
    }
    return disk.temporary;
}

static ssize_t write_file(int file, const void *bytes, size_t size) {
    struct image *image = image_of(file);
    if (is_failing()) {
        return -ENOSPC;
    }
    if (draw(&disk.random, 10) == 0) {
        return -EINTR;
    }
    const size_t part = draw(&disk.random, 4) == 0 ? 1 + draw(&disk.random, size) : size;
    if (part > FILE_MAX - image->size || syscall(SYS_write, file, bytes, part) != (long)part) {
        abort();
    }
    memcpy(image->bytes + image->size, bytes, part);
    image->size += part;
    return (ssize_t)part;
}

static int sync_file(int file) {
    struct image *image = image_of(file);
    const bool has_failed = is_failing();
    if (has_failed) {
        memset(image->bytes + image->synced_size, 0, image->size - image->synced_size);
    }
    if (!disk.forgets_file_syncs) {
        image->synced_size = image->size;
    }
    return has_failed ? -EIO : 0;
}

static int sync_directory(void) {
    if (is_failing()) {
        return -EIO;
    }
    if (!disk.forgets_directory_syncs) {
        disk.durable = disk.named;
    }
    return 0;
}

static int rename_file(const char *from, const char *to) {
    if (is_failing() || renameat(AT_FDCWD, from, AT_FDCWD, to) != 0) {
        return -EIO;
    }
    disk.named = disk.temporary;
    disk.renames++;
    return 0;
}

/* ---- System calls ---- */

static ssize_t finish_call(ssize_t result) {
    cut_power();
    pthread_mutex_unlock(&disk_lock);
    if (result < 0) {
        errno = (int)-result;
        return -1;
    }
    return result;
}

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name) */

ssize_t write(int file, const void *bytes, size_t size) {
    if (!has_name(file, "store") && !has_name(file, "store.new")) {
        return syscall(SYS_write, file, bytes, size);
    }
    pthread_mutex_lock(&disk_lock);
    return finish_call(write_file(file, bytes, size));
}

int fsync(int file) {
    pthread_mutex_lock(&disk_lock);
    return (int)finish_call(has_name(file, ".") ? sync_directory() : sync_file(file));
}

int rename(const char *from, const char *to) {
    pthread_mutex_lock(&disk_lock);
    return (int)finish_call(rename_file(from, to));
}

/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */

/* ---- The program ---- */

struct writer {
    unsigned random;
    unsigned count; /* of the writes so far. Each value begins with its number */
};

static void write_some(struct writer *writer, selkie_thread *thread, unsigned latest[KEYS]) {
    static char value[VALUE_MAX];
    for (unsigned left = 1 + draw(&writer->random, 8); left > 0; left--) {
        char name[2];
        const unsigned key = draw(&writer->random, KEYS);
        const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                              .key = key_name(key, name),
                                              .value = value,
                                              .value_size = VALUE_MAX - draw(&writer->random, VALUE_MAX / 2)};
        latest[key] = ++writer->count;
        memcpy(value, &latest[key], sizeof latest[key]);
        assert_int_equal(selkie_thread_kv_set(thread, &entry, NULL), 0);
    }
}

static void confirm_writes(const unsigned latest[KEYS]) {
    pthread_mutex_lock(&disk_lock);
    for (unsigned key = 0; key < KEYS; key++) {
        if (latest[key] != 0) {
            disk.confirmed[key] = latest[key];
        }
    }
    cut_power();
    pthread_mutex_unlock(&disk_lock);
}

static void run_node(struct writer *writer, unsigned rounds) {
    unsigned latest[KEYS] = {0}; /* a wait confirms only the writes of its own run */
    struct selkie_thread_options options = store_options(NULL, "store");
    options.kv_size = STORE_SIZE;
    options.kv_standalone = true;
    selkie_thread *thread = start_with(&options);
    for (unsigned round = 0; round < rounds; round++) {
        write_some(writer, thread, latest);
        /* After a fault, waits fail until the node has rewritten the file. */
        for (const uint64_t begin = selkie_clock_us(); selkie_thread_kv_wait(thread, DEADLINE) != 0; usleep(20000)) {
            assert_true(selkie_clock_us() - begin < 3 * DEADLINE);
        }
        confirm_writes(latest);
    }
    stop(thread);
}

static void run_on(struct disk model, unsigned runs, unsigned rounds) {
    struct writer writer = {.random = first_seed};
    disk = model;
    disk.random = first_seed;
    for (unsigned run = 0; run < runs; run++) {
        run_node(&writer, rounds);
    }
    print_message("%u writes, %u rewrites, %u faults, %u cuts, %u with a loss\n", writer.count, disk.renames,
                  disk.faults, disk.cuts, disk.losses);
}

/* ---- Tests ---- */

#define WITH_DIRECTORY(name) TEST_WITH(name, scratch_enter, scratch_leave)

WITH_DIRECTORY(no_power_cut_loses_a_confirmed_write) {
    run_on((struct disk){.failing_percent = 0}, RUNS, ROUNDS);
    assert_int_equal(disk.losses, 0);
    assert_true(disk.renames > RUNS); /* each run begins with a rewrite, and there were others */
}

WITH_DIRECTORY(no_power_cut_loses_a_confirmed_write_if_calls_fail) {
    run_on((struct disk){.failing_percent = 4}, RUNS, ROUNDS);
    assert_int_equal(disk.losses, 0);
    assert_true(disk.faults > 0);
}

WITH_DIRECTORY(the_model_notices_a_file_that_is_not_synced) {
    run_on((struct disk){.forgets_file_syncs = true}, 1, 1);
    assert_true(disk.losses > 0);
}

WITH_DIRECTORY(the_model_notices_a_directory_that_is_not_synced) {
    run_on((struct disk){.forgets_directory_syncs = true}, 1, 1);
    assert_true(disk.losses > 0);
}

int main(int argc, char **argv) {
    if (argc == 3 && strcmp(argv[1], "--seed") == 0) {
        first_seed = (unsigned)strtoul(argv[2], NULL, 0);
    }
    printf("--seed %u\n", first_seed);
    return tests_run(NULL, NULL);
}
