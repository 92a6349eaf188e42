/* A cache that is sharded across its members. Start two: `cache cluster.key 127.0.0.1:7000` and
 * `cache cluster.key 127.0.0.1:7001 127.0.0.1:7000`. Then type `colour=blue` into one, and `colour` into the other.
 * A miss prints an empty line. The end of the input, SIGTERM and SIGINT stop a member.
 * When you restart the first cache, give it a seed too, or all entries can be lost.
 *
 * Entries follow their keys when members join or stop. A crash or a long pause loses that member's entries, and a
 * network partition can lose all. While entries move, a read can miss. Reads can return overwritten values until the
 * members agree again, and in rare cases until the entry expires (docs/sharding.md). cache.py can join this cache. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/thread.h"
#include <err.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define CACHES "role=cache"
#define EXPIRY_US SELKIE_S(3600)
#define STOP_US SELKIE_S(5) /* to hand the entries over, and again to leave */

enum { PUT, MOVE, GET }; /* the numbers of requests. The name of a MOVE is the version of its entry */
enum { SLOTS = 65536, RETRY_MS = 100 };
enum { MOVES_MAX = 200 }; /* that are open at a time, so that other requests still fit into max_outgoing_bytes */

static struct entry {
    char *key, *value;
    uint64_t version; /* the wall-clock time of the write, in microseconds: which of two copies is newer? */
    uint64_t tenure;  /* of the key when the entry arrived: may another owner have overwritten it since? */
} entries[SLOTS];     /* a newer entry evicts the entry in its slot */

static size_t next_to_move = SLOTS; /* the slot at which the handover goes on. SLOTS: all moves are sent */
static size_t open_moves, failed_moves;
static bool is_reading; /* a GET is open. Responses come in any order, so the next line of input waits */

/* ---- Entries ---- */

static uint64_t wall_clock_us(void) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return SELKIE_S(now.tv_sec) + (uint64_t)now.tv_nsec / 1000;
}

static struct entry *slot_of(const char *key) {
    unsigned hash = 0;
    while (*key != '\0')
        hash = hash * 31 + (unsigned char)*key++;
    return &entries[hash % SLOTS];
}

static void clear(struct entry *entry) {
    free(entry->key);
    free(entry->value);
    *entry = (struct entry){0};
}

static void store(const char *key, const char *value, uint64_t version, uint64_t tenure) {
    struct entry *entry = slot_of(key);
    if (version <= entry->version)
        return;
    clear(entry);
    *entry = (struct entry){strdup(key), strdup(value), version, tenure};
    if (entry->key == NULL || entry->value == NULL)
        errx(1, "out of memory");
}

/* Returns "" for a miss. */
static const char *look_up(const char *key, uint64_t tenure) {
    const struct entry *entry = slot_of(key);
    if (entry->key == NULL || strcmp(entry->key, key) != 0)
        return "";
    if (entry->tenure != tenure || entry->version + EXPIRY_US < wall_clock_us())
        return "";
    return entry->value;
}

/* A write wins over the entry that it replaces, even if that one came from a clock that is ahead. */
static uint64_t next_version(const char *key) {
    const uint64_t now = wall_clock_us(), previous = slot_of(key)->version;
    return now > previous ? now : previous + 1;
}

static size_t count_entries(void) {
    size_t count = 0;
    for (size_t slot = 0; slot < SLOTS; slot++)
        if (entries[slot].key != NULL)
            count++;
    return count;
}

/* ---- Requests ---- */

static int ask_owner(selkie_thread *cluster, uint32_t number, const char *name, const char *key, const char *value) {
    struct selkie_node_message request = {
        .struct_size = sizeof request, .number = number, .name = name, .payload = value, .payload_size = strlen(value)};
    return selkie_thread_request_owner(cluster, key, strlen(key), CACHES, &request, SELKIE_S(15), NULL);
}

/* An outdated entry moves too, without its value, because its version still displaces older copies. */
static void move_entries(selkie_thread *cluster, size_t open_max) {
    for (; next_to_move < SLOTS && open_moves < open_max; next_to_move++) {
        struct entry *entry = &entries[next_to_move];
        if (entry->key == NULL || selkie_thread_owns(cluster, entry->key, strlen(entry->key), CACHES))
            continue;
        char version[24];
        snprintf(version, sizeof version, "%" PRIu64, entry->version);
        const uint64_t tenure = selkie_thread_tenure(cluster, entry->key, strlen(entry->key));
        const int error = ask_owner(cluster, MOVE, version, entry->key, look_up(entry->key, tenure));
        if (error == SELKIE_NODE_E_BUSY)
            return; /* until responses have made room */
        if (error == 0) {
            open_moves++;
        } else {
            failed_moves++;
            warnx("%s: %s", entry->key, selkie_node_strerror(error));
        }
        clear(entry);
    }
}

/* Returns the response. */
static const char *serve(const struct selkie_node_message *request, uint64_t tenure) {
    if (request->number == GET)
        return look_up(request->key, tenure);
    if (request->number == PUT)
        store(request->key, request->payload, next_version(request->key), tenure);
    if (request->number == MOVE)
        store(request->key, request->payload, strtoull(request->name, NULL, 10), tenure);
    return "";
}

static void on_response(const struct selkie_node_response *response) {
    if (response->error != 0)
        warnx("%s", selkie_node_strerror(response->error));
    if (response->number == GET) {
        puts(response->error == 0 ? (const char *)response->payload : "");
        is_reading = false;
    }
    if (response->number == MOVE) {
        open_moves--;
        if (response->error != 0)
            failed_moves++;
    }
}

static void on_notification(struct selkie_thread_notification *notification) {
    const enum selkie_thread_notification_kind kind = notification->kind;
    if (kind == SELKIE_THREAD_NOTIFY_REQUEST && notification->message->key != NULL) {
        const char *value = serve(notification->message, notification->tenure);
        selkie_thread_notification_respond(notification, value, strlen(value));
        return;
    }
    if (kind == SELKIE_THREAD_NOTIFY_RESPONSE)
        on_response(notification->response);
    else if (kind == SELKIE_THREAD_NOTIFY_OWNERS || kind == SELKIE_THREAD_NOTIFY_MISSED)
        next_to_move = 0;
    else
        warnx("%s", notification->text);
    selkie_thread_notification_free(notification);
}

static void serve_and_move(selkie_thread *cluster, size_t open_max) {
    struct selkie_thread_notification *notification;
    while ((notification = selkie_thread_next(cluster)) != NULL)
        on_notification(notification);
    move_entries(cluster, open_max);
}

/* Returns false if a move has failed since the start, or the time ran out. The program then exits with status 1. The
 * last member still owns its keys, so it moves nothing, and succeeds although its entries are reported as lost. */
static bool hand_over(selkie_thread *cluster) {
    if (selkie_thread_set_available(cluster, false) != 0) /* gives up the keys, but can still send */
        return false;
    struct pollfd notifications = {selkie_thread_fd(cluster), POLLIN, 0};
    for (const uint64_t end = selkie_clock_us() + STOP_US; selkie_clock_us() < end;) {
        next_to_move = 0; /* a request that was still queued can fill any slot */
        /* No other requests need room now, and moves to a member that hangs must not hold up the rest. They stay open
         * until that member is declared failed, so they can still fill max_outgoing_bytes until the time runs out. */
        serve_and_move(cluster, SIZE_MAX);
        if (next_to_move == SLOTS && open_moves == 0)
            return failed_moves == 0;
        poll(&notifications, 1, RETRY_MS);
    }
    return false;
}

/* ---- The terminal ---- */

static volatile sig_atomic_t is_stopping;

static void on_signal(int number) {
    (void)number;
    is_stopping = 1;
}

/* Returns false at the end of the input. */
static bool read_command(selkie_thread *cluster) {
    static char *line;
    static size_t capacity;
    if (getline(&line, &capacity, stdin) < 0)
        return false;
    line[strcspn(line, "\n")] = '\0';
    char *sign = strchr(line, '=');
    int error;
    if (sign == NULL) {
        error = ask_owner(cluster, GET, "", line, "");
        if (error == 0)
            is_reading = true;
        else
            puts(""); /* each read prints one line, or later answers would seem to belong to other keys */
    } else {
        *sign = '\0';
        error = ask_owner(cluster, PUT, "", line, sign + 1);
    }
    if (error != 0)
        warnx("%s: %s", line, selkie_node_strerror(error));
    return true;
}

int main(int argc, char **argv) {
    char error[SELKIE_ERRMSG_SIZE];
    if (argc < 3)
        errx(2, "usage: cache KEY_FILE ADDRESS [SEEDS]");
    struct selkie_node_options node = {.struct_size = sizeof node, .owns_among = CACHES};
    struct selkie_thread_options options = {.struct_size = sizeof options,
                                            .key_file = argv[1],
                                            .bind = argv[2],
                                            .seeds = argv[3],
                                            .tag_list = {CACHES},
                                            .node = &node};
    selkie_thread *cluster;
    if (selkie_thread_new(&cluster, &options, error) != 0)
        errx(1, "%s", error);

    const struct sigaction stop = {.sa_handler = on_signal};
    sigaction(SIGTERM, &stop, NULL);
    sigaction(SIGINT, &stop, NULL);
    setvbuf(stdin, NULL, _IONBF, 0); /* with buffering, poll would miss the second of two lines */
    setvbuf(stdout, NULL, _IOLBF, 0);
    struct pollfd files[] = {{STDIN_FILENO, POLLIN, 0}, {selkie_thread_fd(cluster), POLLIN, 0}};
    while (!is_stopping && poll(files, 2, RETRY_MS) >= 0) { /* a signal can arrive just before poll */
        if (files[0].revents != 0 && !read_command(cluster))
            break;
        serve_and_move(cluster, MOVES_MAX);
        files[0].fd = is_reading ? -1 : STDIN_FILENO;
    }

    const bool is_complete = hand_over(cluster);
    const size_t lost = count_entries() + open_moves + failed_moves;
    if (lost > 0)
        warnx("%zu entries were not handed over", lost);
    if (selkie_thread_stop(cluster, STOP_US) != 0)
        errx(1, "some requests were not completed");
    return is_complete ? 0 : 1;
}
