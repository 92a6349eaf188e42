/* A member for bench/libraries. member.go is the same program with memberlist.
 *
 *     bench_member NAME IP PORT SEED DATA
 *
 * Each line of the input replaces the member's data, and the member leaves when the input ends. The first eight
 * characters of the data are its version. The output has these lines, with the wall-clock time in microseconds:
 *
 *     TIME NAME start
 *     TIME NAME up OTHER VERSION
 *     TIME NAME down OTHER
 *
 * The environment variable FAILED_AFTER_MS replaces the default of `failed_after_us`, unless it is 0. */

#include "bench/common.h"
#include "selkie/uv.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TAG "d"

static selkie_uv member;
static uv_poll_t input;
static const char *name;

static void report(const char *event, const char *other, const char *data) {
    printf("%.0f %s %s %s %.8s\n", clock_ns(CLOCK_REALTIME) / 1000, name, event, other, data);
    require(fflush(stdout) == 0, "cannot write the output");
}

static void report_change(void *context, enum selkie_node_change change, const struct selkie_node_member *other) {
    (void)context;
    const char *data = selkie_node_tag(other, TAG);
    if (data == NULL) {
        return; /* a member counts as known only with its data, as in memberlist */
    }
    if (change == SELKIE_NODE_LEFT || change == SELKIE_NODE_FAILED) {
        report("down", other->name, "");
    } else if (change == SELKIE_NODE_JOINED || change == SELKIE_NODE_RESTARTED || change == SELKIE_NODE_UPDATED) {
        report("up", other->name, data);
    }
}

/* The benchmark pauses and kills members on purpose, and the other systems do not log either. */
static void discard_log(void *context, enum selkie_log_level level, const char *line) {
    (void)context;
    (void)level;
    (void)line;
}

static void close_member(void *context, bool heard) {
    (void)context;
    (void)heard;
    selkie_uv_close(&member, NULL);
}

/* The benchmark writes whole lines, so a read never ends within a line. */
static void read_input(uv_poll_t *handle, int status, int events) {
    (void)status;
    (void)events;
    char text[4096] = "";
    if (read(STDIN_FILENO, text, sizeof text - 1) <= 0) {
        uv_close((uv_handle_t *)handle, NULL);
        selkie_node_leave(member.node, SELKIE_S(5));
        return;
    }
    for (const char *line = strtok(text, "\n"); line != NULL; line = strtok(NULL, "\n")) {
        require(selkie_node_set_tag(member.node, TAG, line) == 0, "cannot change the data");
    }
}

static uint64_t read_failed_after_us(void) {
    const char *text = getenv("FAILED_AFTER_MS");
    if (text == NULL) {
        return 0;
    }
    char *end;
    const uint64_t ms = strtoull(text, &end, 10);
    require(*end == '\0', "FAILED_AFTER_MS: expected a number of milliseconds");
    return SELKIE_MS(ms);
}

static void start_member(const char *ip, const char *port) {
    static const unsigned char key[] = "a key that only benchmarks share";
    char address[64];
    snprintf(address, sizeof address, "%s:%s", ip, port);
    const struct selkie_host host = {
        .struct_size = sizeof host, .changed = report_change, .left = close_member, .log = discard_log};
    const struct selkie_node_options node = {.struct_size = sizeof node,
                                             .host = &host,
                                             .name = name,
                                             .keys = key,
                                             .key_count = 1,
                                             .failed_after_us = read_failed_after_us()};
    const struct selkie_uv_options options = {.struct_size = sizeof options, .bind = address, .node = &node};
    require(selkie_uv_init(uv_default_loop(), &member) == 0, "cannot initialise the member");
    if (selkie_uv_start(&member, &options) != 0) {
        errx(2, "cannot start: %s", selkie_uv_errmsg(&member));
    }
}

int main(int argc, char **argv) {
    require(argc == 6, "expected NAME IP PORT SEED DATA");
    name = argv[1];
    report("start", "", "");
    start_member(argv[2], argv[3]);
    require(selkie_node_set_tag(member.node, TAG, argv[5]) == 0, "cannot set the data");
    require(selkie_node_join(member.node, argv[4]) == 0, "cannot join the seed");
    require(uv_poll_init(uv_default_loop(), &input, STDIN_FILENO) == 0, "the input must be a pipe or a terminal");
    uv_poll_start(&input, UV_READABLE, read_input);
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
