/* Each member caches the rows of a shared database, and a write invalidates the row on all members. Here, a directory
 * stands in for the database. Start two: `invalidations cluster.key rows 127.0.0.1:7000` and
 * `invalidations cluster.key rows 127.0.0.1:7001 127.0.0.1:7000`. Then type `colour=blue` into one, and `colour` into
 * the other. The end of the input stops a member.
 *
 * A write leaves a marker in the key-value store, which also reaches a member that was frozen or cut off meanwhile.
 * Until the marker has arrived, reads return the overwritten value, but never for longer than LIFETIME_US.
 * Keep the clocks synchronized: of two concurrent markers for one row, the store keeps the one with the later time. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/schedule.h"
#include "selkie/thread.h"
#include <err.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define LIFETIME_US SELKIE_S(60)        /* of a cached row */
#define MARKER_TTL_US (2 * LIFETIME_US) /* it has to outlast every row that was cached before the write */
#define MARKER_PREFIX "changed/"
#define KEY_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789_"

enum { SLOTS = 1024, LINE_SIZE = 200, PATH_SIZE = 4096 };

struct row {
    char key[LINE_SIZE], value[LINE_SIZE];
    uint64_t version; /* of its marker when the row was loaded */
    uint64_t expires_us;
};

static struct row rows[SLOTS];
static const char *directory;

/* ---- The database ---- */

/* A missing row is empty. */
static void load_row(const char *key, char value[LINE_SIZE]) {
    char path[PATH_SIZE];
    snprintf(path, sizeof path, "%s/%s", directory, key);
    value[0] = '\0';
    FILE *file = fopen(path, "r");
    if (file == NULL && errno == ENOENT)
        return;
    if (file == NULL || (fgets(value, LINE_SIZE, file) == NULL && ferror(file)))
        err(1, "%s", path);
    fclose(file);
}

static void store_row(const char *key, const char *value) {
    char path[PATH_SIZE], temporary[PATH_SIZE];
    snprintf(path, sizeof path, "%s/%s", directory, key);
    snprintf(temporary, sizeof temporary, "%s/.%ld", directory, (long)getpid());
    FILE *file = fopen(temporary, "w");
    if (file == NULL || fputs(value, file) < 0 || fclose(file) != 0 || rename(temporary, path) != 0)
        err(1, "%s", path);
}

/* ---- The cache ---- */

/* A key replaces any other that has the same slot. */
static struct row *slot_of(const char *key) {
    unsigned hash = 0;
    for (; *key != '\0'; key++)
        hash = 31 * hash + (unsigned char)*key;
    return &rows[hash % SLOTS];
}

static void write_row(selkie_thread *cluster, const char *key, const char *value) {
    char name[sizeof MARKER_PREFIX + LINE_SIZE], message[SELKIE_ERRMSG_SIZE];
    snprintf(name, sizeof name, MARKER_PREFIX "%s", key);
    store_row(key, value); /* first, or a member could load the old value after it has seen the marker */
    const struct selkie_kv_entry marker = {.struct_size = sizeof marker, .key = name, .ttl_us = MARKER_TTL_US};
    if (selkie_thread_kv_set(cluster, &marker, message) != 0)
        warnx("%s stays stale until it expires: %s", key, message);
}

/* Returns the time of the latest marker of a row, or 0 if it has none. This only reads local memory. */
static uint64_t read_version(selkie_thread *cluster, const char *key) {
    char name[sizeof MARKER_PREFIX + LINE_SIZE];
    snprintf(name, sizeof name, MARKER_PREFIX "%s", key);
    struct selkie_kv_entry *marker;
    const int error = selkie_thread_kv_get(cluster, name, &marker);
    if (error != 0)
        errx(1, "%s", selkie_node_strerror(error));
    const uint64_t version = marker != NULL ? marker->time : 0;
    selkie_kv_entry_free(marker);
    return version;
}

static const char *read_row(selkie_thread *cluster, const char *key) {
    struct row *row = slot_of(key);
    const uint64_t version = read_version(cluster, key); /* before the load, so that a write during the load counts */
    if (strcmp(row->key, key) != 0 || row->version != version || selkie_clock_us() >= row->expires_us) {
        *row = (struct row){.version = version, .expires_us = selkie_clock_us() + LIFETIME_US};
        snprintf(row->key, sizeof row->key, "%s", key);
        load_row(key, row->value);
    }
    return row->value;
}

/* ---- The program ---- */

/* Returns false at the end of the input. */
static bool read_command(selkie_thread *cluster) {
    char line[LINE_SIZE];
    if (fgets(line, sizeof line, stdin) == NULL)
        return false;
    if (strchr(line, '\n') == NULL && !feof(stdin))
        errx(1, "a line is too long");
    line[strcspn(line, "\n")] = '\0';
    char *end = line + strspn(line, KEY_CHARACTERS);
    if (end == line || (*end != '\0' && *end != '=')) {
        warnx("type KEY or KEY=VALUE, with a key of lowercase letters, digits and underscores");
    } else if (*end == '=') {
        *end = '\0';
        write_row(cluster, line, end + 1);
    } else {
        puts(read_row(cluster, line));
    }
    return true;
}

static void print_log(selkie_thread *cluster) {
    for (struct selkie_thread_notification *notification; (notification = selkie_thread_next(cluster)) != NULL;) {
        if (notification->kind == SELKIE_THREAD_NOTIFY_LOG)
            warnx("%s", notification->text);
        selkie_thread_notification_free(notification);
    }
}

int main(int argc, char **argv) {
    char error[SELKIE_ERRMSG_SIZE];
    if (argc < 4)
        errx(2, "usage: invalidations KEY_FILE DIRECTORY ADDRESS [SEEDS]");
    directory = argv[2];
    if (access(directory, W_OK) != 0)
        err(1, "%s", directory);
    struct selkie_thread_options options = {
        .struct_size = sizeof options, .key_file = argv[1], .bind = argv[3], .seeds = argv[4]};
    options.accepts_no_messages = true;
    options.kv_size = SELKIE_KV_SIZE_DEFAULT;
    selkie_thread *cluster;
    if (selkie_thread_new(&cluster, &options, error) != 0)
        errx(1, "%s", error);

    setvbuf(stdin, NULL, _IONBF, 0); /* with buffering, poll would miss the second of two lines */
    setvbuf(stdout, NULL, _IOLBF, 0);
    struct pollfd files[] = {{STDIN_FILENO, POLLIN, 0}, {selkie_thread_fd(cluster), POLLIN, 0}};
    while (poll(files, 2, -1) >= 0 || errno == EINTR) {
        print_log(cluster);
        if (files[0].revents != 0 && !read_command(cluster))
            break;
    }
    if (selkie_thread_stop(cluster, SELKIE_S(5)) != 0)
        errx(1, "the latest invalidations may not have reached any other member");
    return 0;
}
