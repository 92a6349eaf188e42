/* A key-value store whose values nearly fill it, and whose tombstones of both kinds fill their space, in a cluster of
 * both versions (versions.h). The seed's lowest bits say which members have the current version. Member 0 is the oldest,
 * and so relays between the others. The seeds from MIXTURES on have credentials.
 *
 * - What a member of the current version writes or deletes reaches all members, and stays so.
 * - At rest, the cluster sends no more than its twin, in which all members have the previous version. */
#include "versions.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/authority.h"

enum { MEMBERS = 4, MIXTURES = 1 << MEMBERS, ROUNDS = 6, KEYS_PER_ROUND = 50, IP_AND_UDP_HEADERS = 28, REST_S = 1800 };
enum { LIMIT = 1 << 20, PER_LIMIT = LIMIT / (SELKIE_KV_ENTRY_COST + SELKIE_KV_KEY_MAX) };
enum { STABLE_VALUE = 8000, STABLE_KEYS = 100 };

#define NOISE 1.02 /* the versions draw other random numbers for their timers */

enum kind { SHARED, EPHEMERAL, EXPIRING };

static selkie_node *node_of(unsigned member) {
    return network.members[member].node;
}

static struct selkie_kv_status status_of(unsigned member) {
    struct selkie_kv_status status;
    selkie_node_kv_get_status(node_of(member), &status);
    return status;
}

/* Keys have the largest size, so that few tombstones fill the space. The result is valid until the next call. */
static const char *key_of(const char *prefix, unsigned number) {
    static char key[SELKIE_KV_KEY_MAX + 1];
    snprintf(key, sizeof key, "%s%0*u", prefix, (int)(SELKIE_KV_KEY_MAX - strlen(prefix)), number);
    return key;
}

static void set_entry(unsigned member, const char *key, enum kind kind, size_t value_size) {
    static const char value[STABLE_VALUE];
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = key,
                                          .value = value,
                                          .value_size = value_size,
                                          .ttl_us = kind == EXPIRING ? SELKIE_S(1) : 0,
                                          .is_ephemeral = kind == EPHEMERAL};
    must(selkie_node_kv_set(node_of(member), &entry) == 0, "a write was refused");
}

static void delete_entry(unsigned member, const char *key, enum kind kind) {
    must(selkie_node_kv_delete(node_of(member), key, kind == EPHEMERAL) == 0, "a delete was refused");
}

/* ---- A full store ---- */

static void form(unsigned mixture, bool has_credentials) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1};
    network_init(&network, MEMBERS, seed);
    network.options.kv_size = LIMIT;
    if (!has_credentials) {
        network.options.keys = key;
        network.options.key_count = 1;
    }
    for (unsigned i = 0; i < MEMBERS; i++) {
        if (has_credentials) {
            const char name[] = {'m', (char)('0' + i), '\0'};
            struct member *member = &network.members[i];
            snprintf(member->credential, sizeof member->credential, "%s", authority_credential(0, name, "all", 1));
        }
        versions_start(i, (mixture >> i & 1) != 0 ? CURRENT : PREVIOUS);
        network_run(&network, SELKIE_S(1));
    }
    network_run(&network, SELKIE_S(30));
}

static void fill(void) {
    for (unsigned i = 0; i < STABLE_KEYS; i++) {
        set_entry(i % MEMBERS, key_of("stable/", i), SHARED, STABLE_VALUE);
    }
    for (unsigned i = 0; i < PER_LIMIT * 5 / 4; i++) {
        delete_entry(i % MEMBERS, key_of("deleted/", i), SHARED);
        set_entry(i % MEMBERS, key_of("expired/", i), EXPIRING, 0);
        network_run(&network, SELKIE_MS(20));
    }
    network_run(&network, SELKIE_S(120));
    for (unsigned member = 0; member < MEMBERS; member++) {
        must(status_of(member).tombstones <= 2 * PER_LIMIT, "the tombstones do not fill their space");
    }
}

/* ---- Writes ---- */

/* The keys of a round are those that remain after it. */
static const char *key_of_round(enum kind kind, unsigned round, unsigned number) {
    return key_of(kind == EPHEMERAL ? "ephemeral/" : "shared/", round * KEYS_PER_ROUND + number);
}

static bool has_shared_entry(unsigned member, unsigned round, unsigned number) {
    struct selkie_kv_entry entry;
    return selkie_node_kv_get(node_of(member), key_of_round(SHARED, round, number), &entry);
}

static void must_have_shared_entries(unsigned round) {
    for (unsigned member = 0; member < MEMBERS; member++) {
        for (unsigned i = 0; i < KEYS_PER_ROUND; i++) {
            must(has_shared_entry(member, round, i), "a write has not reached a member");
            must(round == 0 || !has_shared_entry(member, round - 1, i), "a delete has not reached a member");
        }
    }
}

static void must_have_only(unsigned round) {
    must_have_shared_entries(round);
    for (unsigned member = 0; member < MEMBERS; member++) {
        const struct selkie_kv_status status = status_of(member);
        must(status.entries == STABLE_KEYS + 2 * KEYS_PER_ROUND, "a member has too many entries, or too few");
        must(status.digest == status_of(0).digest, "the members have different entries");
    }
}

static unsigned draw_current_member(void) {
    unsigned member = versions_draw(MEMBERS);
    while (versions_of(member) != CURRENT) {
        member = (member + 1) % MEMBERS;
    }
    return member;
}

/* Replaces the entries of the last round by others. Even rounds do so in one burst. */
static void write_round(unsigned round, unsigned writer, unsigned last_writer) {
    for (unsigned i = 0; i < KEYS_PER_ROUND; i++) {
        if (round > 0) {
            delete_entry(writer, key_of_round(SHARED, round - 1, i), SHARED);
            delete_entry(last_writer, key_of_round(EPHEMERAL, round - 1, i), EPHEMERAL);
        }
        set_entry(writer, key_of_round(SHARED, round, i), SHARED, 1);
        set_entry(writer, key_of_round(EPHEMERAL, round, i), EPHEMERAL, 1);
        if (round % 2 == 1) {
            network_run(&network, SELKIE_MS(100));
        }
    }
}

/* ---- At rest ---- */

static uint64_t bytes_sent(void) {
    uint64_t bytes = 0;
    for (unsigned i = 0; i < MEMBERS; i++) {
        bytes += network.members[i].sent_bytes + network.members[i].sent * IP_AND_UDP_HEADERS;
    }
    return bytes;
}

/* Returns the bytes per second and member. */
static double measure_rest(void) {
    network_run(&network, SELKIE_S(120));
    const uint64_t before = bytes_sent();
    network_run(&network, SELKIE_S(REST_S));
    return (double)(bytes_sent() - before) / REST_S / MEMBERS;
}

int main(int argc, char **argv) {
    versions_init(argc, argv);
    const unsigned mixture = seed % MIXTURES;
    const bool has_credentials = seed >= MIXTURES;
    must(mixture != 0, "this seed has no member of the current version");

    /* The twin gets no rounds: any repairs after them would hide a rise. */
    form(0, has_credentials);
    fill();
    const double previous = measure_rest();
    network_free(&network);

    form(mixture, has_credentials);
    fill();
    unsigned last_writer = 0;
    for (unsigned round = 0; round < ROUNDS; round++) {
        const unsigned writer = draw_current_member();
        write_round(round, writer, last_writer);
        last_writer = writer;
        network_run(&network, SELKIE_S(1));
        must_have_only(round);
    }
    const double mixed = measure_rest();
    must_have_only(ROUNDS - 1);
    printf("seed %u: %.1f bytes/s per member at rest, previously %.1f\n", (unsigned)seed, mixed, previous);
    must(mixed <= previous * NOISE, "the traffic at rest has grown");
    network_free(&network);
    return 0;
}
