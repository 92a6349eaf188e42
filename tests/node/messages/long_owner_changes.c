/* 100 members, of which some crash and return: they disagree about the owner of a key no longer than about members. */
#include "node/fixture.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

enum {
    MEMBERS = 100,
    STEP_MS = 500,
    STEPS = 120,
    CRASH_EVERY = 10, /* steps */
    DOWN_FOR = 44,
    CRASHES = STEPS / CRASH_EVERY
};

static uint32_t keys[CRASHES]; /* each belongs to a member that crashes */

/* Returns true if all running members see the same members as live. */
static bool agree_about_members(void) {
    static uint8_t first[MEMBERS], other[MEMBERS];
    bool is_first = true;
    for (unsigned i = 0; i < network.count; i++) {
        struct selkie_cursor cursor = {0};
        struct selkie_node_member member;
        memset(other, 0, sizeof other);
        while (network.members[i].node != NULL && selkie_node_next(network.members[i].node, &cursor, &member)) {
            other[member.address.ip[15] - 1] = member.status <= SELKIE_MEMBER_SUSPECT;
        }
        if (network.members[i].node == NULL) {
            continue;
        }
        if (!is_first && memcmp(first, other, sizeof first) != 0) {
            return false;
        }
        memcpy(first, other, sizeof first);
        is_first = false;
    }
    return true;
}

static bool agree_about_owners(void) {
    for (unsigned key = 0; key < CRASHES; key++) {
        struct selkie_inet first = {{0}, {0}, {0}}, owner;
        for (unsigned i = 0; i < network.count; i++) {
            const selkie_node *node = network.members[i].node;
            if (node == NULL || selkie_node_owners(node, &keys[key], sizeof *keys, NULL, &owner, 1) == 0) {
                continue;
            }
            if (selkie_inet_port(&first) != 0 && !selkie_inet_same_address(&first, &owner)) {
                return false;
            }
            first = owner;
        }
    }
    return true;
}

static void choose_keys(void) {
    struct selkie_inet owner;
    uint32_t key = 0;
    for (unsigned i = 0; i < CRASHES; i++) {
        do {
            key++;
            assert_int_equal(selkie_node_owners(network.members[0].node, &key, sizeof key, NULL, &owner, 1), 1);
        } while (!selkie_inet_same_address(&owner, &network.members[1 + i].address));
        keys[i] = key;
    }
}

/* Every 5 s one crashes, and it returns after 22 s. */
static void disturb(unsigned step) {
    if (step % CRASH_EVERY == 0) {
        network_crash(&network, 1 + step / CRASH_EVERY);
    }
    if (step >= DOWN_FOR && (step - DOWN_FOR) % CRASH_EVERY == 0) {
        network_start(&network, 1 + (step - DOWN_FOR) / CRASH_EVERY, "10.0.0.1");
    }
}

/* Rules: P35.8 */
NETWORK_TEST(members_disagree_about_owners_no_longer_than_about_members) {
    unsigned about_members = 0, about_owners = 0, only_about_owners = 0;
    network_init(&network, MEMBERS, 5);
    network.on_message = ignore_message;
    network_start_all(&network, "10.0.0.1");
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
    network_run(&network, SELKIE_S(5));
    choose_keys();
    network.loss_percent = 2;
    for (unsigned step = 0; step < STEPS; step++) {
        disturb(step);
        network_run(&network, SELKIE_MS(STEP_MS));
        bool members = agree_about_members(), owners = agree_about_owners();
        about_members += !members;
        about_owners += !owners;
        only_about_owners += members && !owners;
    }
    printf("disagreed about members for %.1f s, about owners for %.1f s, only about owners for %.1f s\n",
           about_members * STEP_MS / 1000.0, about_owners * STEP_MS / 1000.0, only_about_owners * STEP_MS / 1000.0);
    assert_true(about_owners > 0);
    assert_int_equal(only_about_owners, 0);
}
