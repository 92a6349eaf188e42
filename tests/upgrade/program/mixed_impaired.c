/* Members of the previous and the current version (versions.h) become impaired and recover.
 *
 * Both versions rank the owners of each key alike, and no job changes its owner. */
#include "versions.h"

#include <string.h>

enum { MEMBERS = 9, KEYS = 64, ROUNDS = 6 };

static struct selkie_inet job_owners[KEYS];

static void ignore_message(struct member *member, const struct selkie_node_message *message) {
    (void)member, (void)message;
}

static struct selkie_inet job_owner(unsigned observer, unsigned job) {
    struct selkie_inet owner;
    size_t alive;
    must(selkie_node_job_owners(network.members[observer].node, &job, sizeof job, NULL, &owner, 1, &alive) == 1,
         "a job has no owner");
    return owner;
}

static void run_and_watch_jobs(uint64_t duration_us) {
    for (const uint64_t end = network.now + duration_us; network.now < end;) {
        network_run(&network, SELKIE_MS(300));
        for (unsigned job = 0; job < KEYS; job++) {
            const struct selkie_inet owner = job_owner(versions_draw(MEMBERS), job);
            must(selkie_inet_same_address(&owner, &job_owners[job]), "a job has changed its owner");
        }
    }
}

/* Returns how many keys the member owns. */
static unsigned must_agree_on_owners(unsigned member) {
    unsigned owned = 0;
    for (unsigned key = 0; key < KEYS; key++) {
        struct selkie_inet ranks[MEMBERS][MEMBERS];
        for (unsigned i = 0; i < MEMBERS; i++) {
            must(selkie_node_owners(network.members[i].node, &key, sizeof key, NULL, ranks[i], MEMBERS) == MEMBERS,
                 "a member is no candidate");
            must(memcmp(ranks[i], ranks[0], sizeof ranks[0]) == 0, "two members rank the owners of a key differently");
        }
        owned += selkie_inet_same_address(&ranks[0][0], &network.members[member].address);
    }
    return owned;
}

static bool is_impaired(unsigned member) {
    struct selkie_node_member self;
    return selkie_node_find(network.members[member].node, &network.members[member].address, &self) && self.is_impaired;
}

/* The pauses are too short for a failure, which would move jobs. */
static void impair(unsigned member) {
    for (unsigned i = 0; !is_impaired(member); i++) {
        must(i < 20, "pauses do not impair a member");
        network.members[member].paused_until = network.now + SELKIE_MS(1500);
        run_and_watch_jobs(SELKIE_S(3));
    }
    run_and_watch_jobs(SELKIE_S(2));
}

static void set_available(unsigned member, bool is_available) {
    must(selkie_node_set_available(network.members[member].node, is_available) == 0, "cannot set the availability");
    run_and_watch_jobs(SELKIE_S(2));
}

int main(int argc, char **argv) {
    versions_init(argc, argv);
    network_init(&network, MEMBERS, seed);
    for (unsigned i = 0; i < MEMBERS; i++) {
        network.options.runs_jobs = i > 0 && (i < 4 || versions_draw(2) == 0);
        network.on_message = network.options.runs_jobs ? NULL : ignore_message;
        versions_start(i, i % 2 == 0 ? PREVIOUS : CURRENT);
    }
    network_run(&network, SELKIE_S(10));
    for (unsigned job = 0; job < KEYS; job++) {
        job_owners[job] = job_owner(0, job);
    }
    for (unsigned round = 0; round < ROUNDS; round++) {
        const unsigned sick = versions_draw(MEMBERS), other = versions_draw(MEMBERS);
        impair(sick);
        must(must_agree_on_owners(sick) == 0, "an impaired member owns a key");
        set_available(other, false);
        must_agree_on_owners(sick);
        set_available(other, true);
        run_and_watch_jobs(SELKIE_S(65));
        must(!is_impaired(sick), "a member stays impaired");
        must_agree_on_owners(sick);
    }
    network_free(&network);
    return 0;
}
