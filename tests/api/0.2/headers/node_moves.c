/* selkie/node.h: a member starts again at another address, and hosts with wants_moves get MOVED. */
#include "cluster.h"

enum { FORMER = 2, SUCCESSOR = 3 };

static bool is_successor;
static unsigned moves;

static void on_change(void *ctx, enum selkie_node_change change, const struct selkie_node_member *member) {
    if (member_of(ctx) != 0 || change != SELKIE_NODE_MOVED)
        return;
    CHECK(selkie_sim_member_at(sim, &member->address) == SUCCESSOR);
    CHECK(selkie_sim_member_at(sim, &member->former) == FORMER && strcmp(member->former_tags, "role=web") == 0);
    moves++;
}

static void configure(uint32_t member, struct selkie_host *host, struct selkie_node_options *options) {
    host->changed = on_change;
    host->wants_moves = true;
    options->name = member == FORMER || is_successor ? "web" : NULL;
}

int main(void) {
    form_cluster();
    CHECK(selkie_node_set_tag(nodes[FORMER], "role", "web") == 0);
    selkie_sim_crash(sim, SUCCESSOR);
    settle();
    selkie_sim_crash(sim, FORMER);
    is_successor = true;
    selkie_sim_restart(sim, SUCCESSOR);
    settle();
    CHECK(moves == 1);
    selkie_sim_free(sim);
    return 0;
}
