/* A cluster member in a custom event loop, with callbacks, broadcasts and a graceful leave. It broadcasts each line of
 * its input to all members, and leaves the cluster on end of file, SIGINT or SIGTERM. Only a speaker's newest line
 * spreads, so members can miss a line that is quickly followed by another. Lines from before the join can be lost too.
 *
 *     tutorial 127.0.0.1:7000
 *     tutorial 127.0.0.1:7001 127.0.0.1:7000     (a second member, which joins the first) */
#include "selkie/codec.h"
#include "selkie/inet.h"
#include "selkie/schedule.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { MEMBERS_MAX = 64 };

struct peer { /* per-member state */
    uint64_t up_since_us;
    uint32_t lines_heard;
};

struct app {
    selkie *engine;
    struct selkie_schedule *timers;
    int udp;
    struct peer peers[MEMBERS_MAX]; /* by slot */
    uint64_t next_warning_us;       /* earliest time to log another bad packet */
    uint32_t lines_said;
};

static void send_to(void *ctx, const void *identity, const void *bytes, size_t size) {
    struct app *app = ctx;
    selkie_inet_send(app->udp, identity, bytes, size); /* best effort: the protocol tolerates loss */
}

static bool submit_after(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    struct app *app = ctx;
    return selkie_schedule_push(app->timers, timer, selkie_clock_us() + delay_us);
}

static void notify(void *ctx, const struct selkie_notification *notification) {
    struct app *app = ctx;
    const struct selkie_member *member = &notification->member;
    char text[SELKIE_INET_TEXT_SIZE];
    selkie_inet_format(member->identity, text);
    switch (notification->kind) {
    case SELKIE_NOTIFY_MEMBER_UP:
        app->peers[member->slot] = (struct peer){.up_since_us = selkie_clock_us()};
        printf("%s is here\n", text);
        break;
    case SELKIE_NOTIFY_RENAME: /* the member restarted, and numbers its lines from 1 again */
        app->peers[member->slot].lines_heard = 0;
        break;
    case SELKIE_NOTIFY_MEMBER_DOWN:
        printf("%s %s after %llu s\n", text, member->flags & SELKIE_LEFT ? "left" : "failed",
               (unsigned long long)((selkie_clock_us() - app->peers[member->slot].up_since_us) / SELKIE_S(1)));
        break;
    default: /* ignore other kinds, including those of newer versions */
        break;
    }
}

struct line { /* the wire format: only bytes, so that it is portable */
    struct selkie_inet speaker;
    unsigned char number[4]; /* per-speaker sequence number, big-endian, from 1 */
    char text[200];
};

enum { LINE_HEAD = offsetof(struct line, text) };

static uint32_t line_number(const struct line *line) {
    const unsigned char *n = line->number;
    return (uint32_t)n[0] << 24 | (uint32_t)n[1] << 16 | (uint32_t)n[2] << 8 | n[3];
}

/* The key of a line is its speaker: a newer line replaces an older one that is still queued. */
static enum selkie_verdict receive(void *ctx, const void *bytes, size_t size, const void *sender, void *key) {
    struct app *app = ctx;
    struct selkie_member speaker;
    struct line line;
    if (size < LINE_HEAD || size > sizeof line) {
        return SELKIE_REFUSED;
    }
    memcpy(&line, bytes, size);
    memcpy(key, &line.speaker, sizeof line.speaker);
    if (!sender) {
        return SELKIE_NEW; /* our own line, from selkie_add_broadcast */
    }
    if (!selkie_find(app->engine, &line.speaker, &speaker)) {
        return SELKIE_KNOWN;
    }
    /* selkie_find compares only the address. A late line from before a restart would hide the new, lower numbers. */
    bool is_current_run = selkie_inet_generation(speaker.identity) == selkie_inet_generation(&line.speaker);
    if (!is_current_run || line_number(&line) <= app->peers[speaker.slot].lines_heard) {
        return SELKIE_KNOWN;
    }
    app->peers[speaker.slot].lines_heard = line_number(&line);
    char text[SELKIE_INET_TEXT_SIZE];
    printf("%s: %.*s", selkie_inet_format(&line.speaker, text), (int)(size - LINE_HEAD), line.text);
    return SELKIE_NEW;
}

static void say(struct app *app, const char *text) {
    struct line line;
    size_t size = strlen(text) < sizeof line.text ? strlen(text) : sizeof line.text;
    uint32_t number = ++app->lines_said;
    memcpy(&line.speaker, selkie_identity(app->engine), sizeof line.speaker);
    for (size_t i = 0; i < sizeof line.number; i++) {
        line.number[i] = (unsigned char)(number >> (24 - 8 * i));
    }
    memcpy(line.text, text, size);
    int result = selkie_add_broadcast(app->engine, &line, LINE_HEAD + size, 0);
    if (result < 0) {
        fprintf(stderr, "not said: %s\n", selkie_strerror(result));
    }
    selkie_send_broadcasts(app->engine); /* send now instead of waiting to piggyback */
}

static int make(struct app *app, struct selkie_inet *self) {
    struct selkie_runtime runtime = {.struct_size = sizeof runtime, .ctx = app};
    runtime.notify = notify;
    runtime.send_to = send_to;
    runtime.submit_after = submit_after;

    struct selkie_broadcasts broadcasts = {.struct_size = sizeof broadcasts, .ctx = app};
    broadcasts.key_size = sizeof(struct selkie_inet);
    broadcasts.receive = receive;

    struct selkie_config config;
    selkie_config_lan(&config, 10);
    config.max_packet_size = 1232; /* fits into one packet on every IPv6 network */

    struct selkie_codec codec;
    selkie_codec_packed(&codec, sizeof *self);

    struct selkie_options options = {.struct_size = sizeof options, .identity = self, .type = selkie_inet_type()};
    options.runtime = &runtime;
    options.codec = &codec;
    options.config = &config;
    options.broadcasts = &broadcasts;
    options.max_members = MEMBERS_MAX;
    options.max_broadcasts = MEMBERS_MAX;
    options.max_broadcast_bytes = MEMBERS_MAX * sizeof(struct line);
    if (!selkie_seed(options.seed)) {
        return SELKIE_E_INVALID_CONFIG;
    }
    int error = selkie_schedule_new(&app->timers, NULL, selkie_timers_max(&options));
    return error != 0 ? error : selkie_new(&app->engine, &options);
}

/* The machine of a killed process refuses packets, so members notice the failure within a second or two. */
static void report_refusals(struct app *app) {
    struct selkie_inet address;
    struct selkie_member member;
    while (selkie_inet_next_icmp_error(app->udp, &address)) {
        if (selkie_find(app->engine, &address, &member)) {
            selkie_unreachable(app->engine, member.identity);
        }
    }
}

/* An invalid packet needs no reaction. Log at most one per second, so that a remote sender cannot flood the log. */
static void receive_packet(struct app *app) {
    unsigned char bytes[2048]; /* more than max_packet_size */
    size_t size = selkie_inet_receive(app->udp, bytes, sizeof bytes, NULL);
    if (size == 0) {
        return; /* poll also wakes up for a refusal */
    }
    int result = selkie_handle_data(app->engine, bytes, size);
    if (selkie_error_class(result) == SELKIE_CLASS_PEER && selkie_clock_us() >= app->next_warning_us) {
        fprintf(stderr, "a bad packet: %s\n", selkie_strerror(result));
        app->next_warning_us = selkie_clock_us() + SELKIE_S(1);
    }
}

static volatile sig_atomic_t ending;

static void on_signal(int number) {
    ending = number;
}

static void run(struct app *app) {
    struct pollfd ready[] = {{.fd = app->udp, .events = POLLIN}, {.fd = STDIN_FILENO, .events = POLLIN}};
    while (!ending) {
        struct selkie_timer timer;
        while (selkie_schedule_pop(app->timers, selkie_clock_us(), &timer)) {
            selkie_handle_timer(app->engine, &timer);
        }
        uint64_t asleep_since_us = selkie_clock_us();
        int wait_ms = selkie_schedule_wait_ms(app->timers, asleep_since_us);
        if (poll(ready, 2, wait_ms < 0 || wait_ms > 1000 ? 1000 : wait_ms) < 0) {
            ready[0].revents = ready[1].revents = 0; /* interrupted by a signal: revents is not valid */
        }
        uint64_t asleep_us = selkie_clock_us() - asleep_since_us;
        if (asleep_us > SELKIE_S(3)) { /* the longest sleep plus two probe periods: we were paused */
            selkie_paused(app->engine, asleep_us);
        }
        if (ready[0].revents) {
            report_refusals(app);
            receive_packet(app);
        }
        if (ready[1].revents) {
            char text[200];
            if (!fgets(text, sizeof text, stdin)) {
                return;
            }
            say(app, text);
        }
    }
}

static bool read_address(struct selkie_inet *inet, const char *text) {
    const char *errmsg = selkie_inet_parse_member(inet, text);
    if (errmsg) {
        fprintf(stderr, "%s: %s\n", text, errmsg);
    }
    return !errmsg;
}

int main(int argc, char **argv) {
    struct app app = {0};
    struct selkie_inet self, seed;
    if (argc < 2 || argc > 3) {
        fprintf(stderr, "usage: tutorial ADDRESS:PORT [SEED:PORT]\n");
        return 2;
    }
    if (!read_address(&self, argv[1]) || !read_address(&seed, argv[argc - 1])) {
        return 2;
    }
    selkie_inet_set_generation(&self, selkie_inet_generation_now());
    setvbuf(stdin, NULL, _IONBF, 0); /* with buffering, poll would miss the second of two lines */
    setvbuf(stdout, NULL, _IOLBF, 0);
    app.udp = selkie_inet_open(&self);
    if (app.udp < 0) {
        perror(argv[1]);
        return 1;
    }
    selkie_inet_enable_icmp_errors(app.udp); /* only Linux has them */
    int error = make(&app, &self);
    if (error == 0 && argc == 3) {
        error = selkie_join(app.engine, &seed, 1); /* it also takes an array of seeds */
    }
    if (error != 0) {
        fprintf(stderr, "%s\n", selkie_strerror(error));
        return 1;
    }
    signal(SIGINT, on_signal);
    signal(SIGTERM, on_signal);
    run(&app);
    selkie_leave(app.engine);
    for (int i = 0; i < 20 && selkie_leave_pending(app.engine); i++) { /* for at most a second */
        poll(NULL, 0, 50);
        selkie_gossip(app.engine);
    }
    selkie_free(app.engine);
    selkie_schedule_free(app.timers);
    close(app.udp);
    return 0;
}
