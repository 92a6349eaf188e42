/* What signed records cost: the CPU time of a newcomer, and the longest call of any node.
 *
 *     bench_kv_signed [ENTRIES]
 *
 * The exit status is 1 if a figure is over its limit. */
#include <stdio.h>
#include <string.h>

#include "bench/common.h"
#include "common/authority.h"
#include "common/network.h"

enum { OPERATOR, AUTHOR, NEWCOMER, MEMBERS, EPHEMERAL_COUNT = 1000, ENDORSEMENTS_PER_STEP = 128 };

static struct network network;
static double spent_ns[MEMBERS], longest_ns;
static bool has_missed;

/* ---- Measuring ---- */

static void note_call(const selkie_node *node, double start_ns) {
    const double took_ns = cpu_ns() - start_ns;
    longest_ns = took_ns > longest_ns ? took_ns : longest_ns;
    for (unsigned i = 0; i < MEMBERS; i++) {
        spent_ns[i] += network.members[i].node == node ? took_ns : 0;
    }
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
__typeof__(selkie_node_wake) __real_selkie_node_wake, __wrap_selkie_node_wake;
__typeof__(selkie_node_receive) __real_selkie_node_receive, __wrap_selkie_node_receive;

void __wrap_selkie_node_wake(selkie_node *node) {
    const double start_ns = cpu_ns();
    __real_selkie_node_wake(node);
    note_call(node, start_ns);
}

void __wrap_selkie_node_receive(selkie_node *node, const struct selkie_inet *from, const void *bytes, size_t size) {
    const double start_ns = cpu_ns();
    __real_selkie_node_receive(node, from, bytes, size);
    note_call(node, start_ns);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static void report(const char *what, double measured, double limit, const char *unit) {
    has_missed |= measured > limit;
    printf("%-56s %9.2f %9g %s%s\n", what, measured, limit, unit, measured > limit ? " MISSED" : "");
}

static void report_longest_call(const char *what) {
    report(what, longest_ns / 1e6, 20, "ms");
    longest_ns = 0;
}

/* ---- The cluster ---- */

static selkie_node *node_of(unsigned member) {
    return network.members[member].node;
}

static struct selkie_kv_status status_of(unsigned member) {
    struct selkie_kv_status status;
    selkie_node_kv_get_status(node_of(member), &status);
    return status;
}

static void start(unsigned member, const char *name) {
    snprintf(network.members[member].credential, sizeof network.members[member].credential, "%s",
             authority_credential(0, name, "store:*", 1));
    network.options.name = name;
    network_start(&network, member, "10.0.0.1");
}

static void run_until_equal(unsigned one, unsigned other) {
    const uint64_t start_us = network.now;
    while (!status_of(one).is_synced || status_of(one).digest != status_of(other).digest) {
        require(network.now - start_us < SELKIE_S(120), "the stores do not converge");
        network_run(&network, SELKIE_MS(10));
    }
}

/* An entry has a key of 20 bytes and a value of 80. */
static void fill(unsigned count, bool is_ephemeral) {
    static const char value[80];
    char key[32];
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = key,
                                          .value = value,
                                          .value_size = sizeof value,
                                          .is_ephemeral = is_ephemeral};
    for (unsigned i = 0; i < count; i++) {
        snprintf(key, sizeof key, "key/%016u", i);
        require(selkie_node_kv_set(node_of(AUTHOR), &entry) == 0, "a write fails");
    }
    run_until_equal(OPERATOR, AUTHOR);
}

/* In pages, as the agent does. */
static void endorse(void) {
    char key[SELKIE_KV_KEY_MAX + 1] = "";
    struct selkie_kv_record record;
    while (status_of(OPERATOR).orphans > 0) {
        const double start_ns = cpu_ns();
        for (unsigned i = 0; i < ENDORSEMENTS_PER_STEP && selkie_node_kv_next_record(node_of(OPERATOR), key, &record);
             i++) {
            snprintf(key, sizeof key, "%s", record.key);
            require(selkie_node_kv_endorse(node_of(OPERATOR), key) == 0, "an endorsement fails");
        }
        note_call(node_of(OPERATOR), start_ns);
        network_run(&network, SELKIE_MS(1));
    }
    run_until_equal(NEWCOMER, OPERATOR);
}

int main(int argc, char **argv) {
    const unsigned count = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : 10000;
    network_init(&network, MEMBERS, 1);
    network.options.kv_size = SELKIE_KV_SIZE_DEFAULT;
    start(OPERATOR, "operator");
    start(AUTHOR, "author");
    run_until_equal(AUTHOR, OPERATOR);
    fill(count, false);
    printf("%u entries%-43s %9s %9s\n", count, "", "measured", "required");
    report_longest_call("longest call: replicating");

    start(NEWCOMER, "newcomer");
    run_until_equal(NEWCOMER, OPERATOR);
    report("CPU time of a newcomer", spent_ns[NEWCOMER] / 1e9, 3.0 * count / 10000, "s");
    report_longest_call("longest call: catching up");

    fill(EPHEMERAL_COUNT, true);
    double start_ns = cpu_ns();
    require(selkie_node_set_credential(node_of(AUTHOR), authority_credential(0, "author", "store:*", 2)) == 0,
            "a credential is refused");
    note_call(node_of(AUTHOR), start_ns);
    network_run(&network, SELKIE_S(5));
    report_longest_call("longest call: signing 1,000 ephemeral entries again");

    start_ns = cpu_ns();
    require(selkie_node_revoke(node_of(OPERATOR), authority_revocation(0, "author", 3)) == 0, "a revocation fails");
    note_call(node_of(OPERATOR), start_ns);
    network_run(&network, SELKIE_S(5));
    require(status_of(NEWCOMER).orphans == count, "the entries are not orphans");
    report_longest_call("longest call: reviewing after a revocation");

    endorse();
    report_longest_call("longest call: endorsing");
    network_free(&network);
    return has_missed;
}
