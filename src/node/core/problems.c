#include "node/core/problems.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/core/fnv.h"
#include "node/core/state.h"

#define PAUSE_FIRST SELKIE_S(1) /* between two lines of one kind, too */
#define PAUSE_MAX SELKIE_S(300)

enum { LINE_SIZE = 400, MORE_SIZE = 40 };

static const struct {
    size_t counter; /* where it is in the statistics */
    enum selkie_log_level level;
    const char *text;
} kinds[PROBLEM_COUNT] = {
#define SELKIE_X(name, counter, level, text) {offsetof(struct selkie_node_stats, counter), SELKIE_LOG_##level, text},
    PROBLEMS(SELKIE_X)
#undef SELKIE_X
};

/* Returns whether it is time for a line with this reason. It is repeated after growing pauses, and after the first one
 * if it has not come for long. Reasons that share a place share their pauses, so that there are few lines in any
 * case. */
static bool is_due(selkie_node *node, enum problem problem, const char *reason) {
    uint32_t hash = FNV_INIT;
    for (const char *c = reason; *c != '\0'; c++) {
        bool is_any_digit = problem == PROBLEM_PAUSE && *c >= '0' && *c <= '9'; /* how long it was, roughly */
        hash = fnv_add(hash, is_any_digit ? "0" : c, 1);
    }
    struct repeated *repeated = &node->problems.lines[problem].repeated[(hash >> 16) % PROBLEM_REASONS];
    if (node->now < repeated->quiet_until) {
        return false;
    }
    bool is_new = repeated->pause_us == 0 || node->now - repeated->quiet_until >= PAUSE_MAX;
    repeated->pause_us = is_new ? PAUSE_FIRST : 2 * repeated->pause_us;
    if (repeated->pause_us > PAUSE_MAX) {
        repeated->pause_us = PAUSE_MAX;
    }
    repeated->quiet_until = node->now + repeated->pause_us;
    return true;
}

/* Returns whether a line was written: for the first one, or all that came since the last line. */
static bool write_line(selkie_node *node, enum problem problem, const struct selkie_inet *address, const char *details,
                       uint64_t unsaid) {
    char line[LINE_SIZE], at[SELKIE_INET_TEXT_SIZE + 1] = "";
    if (address != NULL) {
        at[0] = ' ';
        selkie_inet_format(address, at + 1);
    }
    snprintf(line, sizeof line - MORE_SIZE, "%s%s%s%s", kinds[problem].text, at, details != NULL ? ": " : "",
             details != NULL ? details : "");
    /* If a network is down, the error is what matters, and not which members cannot be reached. */
    if (!is_due(node, problem, problem == PROBLEM_SEND && details != NULL ? details : line)) {
        return false;
    }
    if (unsaid > 0) {
        snprintf(line + strlen(line), MORE_SIZE, " (and %" PRIu64 " more before)", unsaid);
    }
    node->host.log(node->host.ctx, kinds[problem].level, line);
    return true;
}

void problem_report(selkie_node *node, enum problem problem, const struct selkie_inet *address, const char *details) {
    uint64_t *counter = (uint64_t *)(void *)((char *)&node->stats + kinds[problem].counter), count = ++*counter;
    if (node->host.log == NULL || node->now < node->problems.lines[problem].quiet_until) {
        return;
    }
    node->problems.lines[problem].quiet_until = node->now + PAUSE_FIRST;
    if (write_line(node, problem, address, details, count - node->problems.lines[problem].counted - 1)) {
        node->problems.lines[problem].counted = count;
    }
}
