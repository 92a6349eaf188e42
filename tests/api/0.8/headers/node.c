/* What the node has gained in version 0.8, in a simulated cluster. */
#define SELKIE_NO_DEPRECATED
#include "cluster.h"

enum { OBSERVER = 0, WORKER = 1, SERVER = 2 };
enum { NOTE_SIZE = 32 };

static const char *const names[MEMBERS] = {"observer", "worker", "server", "other"};
static char snapshot[4096]; /* of SERVER */
static size_t snapshot_size;

static void on_snapshot(void *ctx, const void *bytes, size_t size) {
    if (member_of(ctx) == SERVER) {
        CHECK(size <= sizeof snapshot);
        memcpy(snapshot, bytes, size);
        snapshot_size = size;
    }
}

static void configure(uint32_t member, struct selkie_host *host, struct selkie_node_options *options) {
    options->name = names[member];
    host->write_snapshot = on_snapshot;
    if (member == SERVER && snapshot_size > 0) {
        options->snapshot = snapshot;
        options->snapshot_size = snapshot_size;
    }
}

static void check_that_only_the_worker_is_forgotten(void) {
    const selkie_node *observer = nodes[OBSERVER];
    CHECK(selkie_node_set_forget_after(nodes[WORKER], SELKIE_S(86401)) == SELKIE_NODE_E_INVALID);
    CHECK(selkie_node_set_forget_after(nodes[WORKER], SELKIE_S(5)) == 0);
    settle();
    CHECK(selkie_node_forget_after(observer, address_of(WORKER)) == SELKIE_S(5));
    CHECK(selkie_node_forget_after(observer, address_of(SERVER)) == 0);

    selkie_sim_crash(sim, WORKER);
    settle();
    selkie_sim_crash(sim, SERVER);
    settle();
    CHECK(selkie_node_has_forgotten(observer, address_of(WORKER), names[WORKER]));
    CHECK(!selkie_node_has_forgotten(observer, address_of(SERVER), names[SERVER]));
    CHECK(!selkie_node_was_voter(observer, address_of(SERVER), "db"));
}

int main(void) {
    form_cluster();
    CHECK(selkie_node_host_note(nodes[SERVER])[NOTE_SIZE - 1] == 0);
    selkie_node_host_note(nodes[SERVER])[NOTE_SIZE - 1] = 7; /* the failure of the worker causes a snapshot */
    check_that_only_the_worker_is_forgotten();

    CHECK(selkie_node_flap_count(nodes[OBSERVER]) == 0);
    selkie_sim_restart(sim, SERVER);
    CHECK(selkie_node_host_note(nodes[SERVER])[NOTE_SIZE - 1] == 7);
    CHECK(selkie_node_join(nodes[SERVER], "") == 0);
    settle();
    CHECK(selkie_node_flap_count(nodes[OBSERVER]) == 1);
    selkie_sim_free(sim);
    return 0;
}
