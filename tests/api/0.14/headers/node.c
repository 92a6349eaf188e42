/* What version 0.14 has gained: disposable programs. It also says what a program hears of a peer in a crash loop. */
#define SELKIE_NO_DEPRECATED
#include "cluster.h"

enum { OBSERVER, PERMANENT, DISPOSABLE, LOOPING };

static unsigned failures_of_looping;

static void on_change(void *ctx, enum selkie_node_change change, const struct selkie_node_member *member) {
    CHECK((member->name[0] == '\0') == (selkie_node_tag(member, "port") == NULL));
    if (member_of(ctx) == OBSERVER && change == SELKIE_NODE_FAILED && strcmp(member->name, "looping") == 0) {
        failures_of_looping++;
    }
}

static void configure(uint32_t member, struct selkie_host *host, struct selkie_node_options *options) {
    static const char *const names[MEMBERS] = {"observer", "permanent", "disposable", "looping"};
    options->name = names[member];
    options->forget_after_us = member == DISPOSABLE ? SELKIE_S(10) : 0;
    if (member == OBSERVER) {
        host->changed = on_change;
    }
}

static void start_with_tag(void *ctx, selkie_sim *cluster, uint32_t member, selkie_sim_machine *machine) {
    start_member(ctx, cluster, member, machine);
    CHECK(selkie_node_set_tag(nodes[member], "port", "80") == 0);
}

static enum selkie_member_status status_of(const char *name) {
    struct selkie_node_member member;
    CHECK(selkie_node_find_name(nodes[OBSERVER], name, &member));
    return member.status;
}

int main(void) {
    static const struct selkie_sim_nodes program = {.struct_size = sizeof program, .start = start_with_tag};
    sim = selkie_sim_new_nodes(SELKIE_SIM_OPTIONS(.members = MEMBERS, .seed = 7), &program);
    CHECK(selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    settle();

    selkie_sim_crash(sim, PERMANENT);
    selkie_sim_crash(sim, DISPOSABLE);
    settle();
    settle();
    CHECK(status_of("permanent") == SELKIE_MEMBER_FAILED);
    CHECK(status_of("disposable") == SELKIE_MEMBER_LEFT);

    for (unsigned run = 0; run < 60; run++) {
        selkie_sim_crash(sim, LOOPING);
        selkie_sim_run(sim, SELKIE_MS(500));
        selkie_sim_start(sim, LOOPING);
        selkie_sim_join(sim, LOOPING, OBSERVER);
        selkie_sim_run(sim, SELKIE_MS(5));
    }
    selkie_sim_crash(sim, LOOPING);
    settle();
    CHECK(failures_of_looping > 0);
    selkie_sim_free(sim);
    return 0;
}
