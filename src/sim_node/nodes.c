/* Runs nodes as programs of the simulator (selkie/sim.h, chapter 9). */
#include "selkie/sim_node.h"

#include "base/versioned.h"
#include "sim_node/machine.h"

#include <stdlib.h>

#define LEAVE_US SELKIE_S(5)

/* The scenario is valid, so memory is exhausted. */
static void demand(int error) {
    if (error != SELKIE_NODE_OK) {
        selkie_panic(selkie_node_strerror(error));
    }
}

/* 10.0.0.1:7946 and so on. */
static void make_identity(void *ctx, uint32_t member, void *identity) {
    struct selkie_inet inet = {.ip = {[10] = 0xff, [11] = 0xff, [12] = 10}};
    (void)ctx;
    inet.ip[13] = (uint8_t)(member / 62500);
    inet.ip[14] = (uint8_t)(member / 250 % 250);
    inet.ip[15] = (uint8_t)(member % 250 + 1);
    selkie_inet_set_port(&inet, 7946);
    selkie_inet_set_generation(&inet, 1);
    memcpy(identity, &inet, sizeof inet);
}

static void *start(void *ctx, selkie_sim *sim, uint32_t member) {
    selkie_sim_machine *machine = calloc(1, sizeof *machine);
    if (machine == NULL) {
        selkie_panic("selkie_sim_start: out of memory");
        return NULL;
    }
    machine->sim = sim;
    machine->member = member;
    versioned_copy(&machine->nodes, sizeof machine->nodes, ctx);
    machine->nodes.start(machine->nodes.ctx, sim, member, machine);
    if (machine->node == NULL) {
        selkie_panic("selkie_sim_start: `start` of struct selkie_sim_nodes made no node");
    }
    return machine;
}

static void stop(void *program) {
    selkie_sim_machine *machine = program;
    if (machine->nodes.stop != NULL) {
        machine->nodes.stop(machine->nodes.ctx, machine->member);
    }
    selkie_node_free(machine->node);
    free(machine);
}

static void receive(void *program, uint32_t from, const void *bytes, size_t size) {
    static const struct selkie_inet nobody;
    const selkie_sim_machine *machine = program;
    const void *address = from != SELKIE_SIM_NOBODY ? selkie_sim_identity(machine->sim, from) : &nobody;
    selkie_node_receive(machine->node, address, bytes, size);
}

static void wake(void *program) {
    selkie_node_wake(((selkie_sim_machine *)program)->node);
}

static void join(void *program, uint32_t via) {
    const selkie_sim_machine *machine = program;
    char seed[SELKIE_INET_TEXT_SIZE];
    demand(selkie_node_join(machine->node, selkie_inet_format(selkie_sim_identity(machine->sim, via), seed)));
}

static void leave(void *program) {
    (void)selkie_node_leave(((selkie_sim_machine *)program)->node, LEAVE_US); /* it may be leaving already */
}

static void refused(void *program, uint32_t by) {
    const selkie_sim_machine *machine = program;
    selkie_node_unreachable(machine->node, selkie_sim_identity(machine->sim, by));
}

static const selkie *engine(void *program) {
    return selkie_node_engine(((selkie_sim_machine *)program)->node);
}

selkie_sim *selkie_sim_new_nodes(const struct selkie_sim_options *options, const struct selkie_sim_nodes *nodes) {
    static const struct selkie_sim_program program = {.struct_size = sizeof program,
                                                      .start = start,
                                                      .stop = stop,
                                                      .receive = receive,
                                                      .wake = wake,
                                                      .join = join,
                                                      .leave = leave,
                                                      .engine = engine,
                                                      .refused = refused};
    struct selkie_sim_nodes known;
    struct selkie_sim_options with_nodes;
    if (!versioned_take(&known, sizeof known, nodes, VERSIONED_ANY) || known.start == NULL) {
        selkie_panic("selkie_sim_new_nodes: struct selkie_sim_nodes needs struct_size and the function start, and must "
                     "not be of a newer version than the library");
    }
    if (!versioned_take(&with_nodes, sizeof with_nodes, options, VERSIONED_ANY)) {
        return selkie_sim_new(options); /* which says what is wrong */
    }
    with_nodes.ctx = (void *)nodes; /* it is only read */
    with_nodes.type = selkie_inet_type();
    with_nodes.make_identity = make_identity;
    with_nodes.program = &program;
    return selkie_sim_new(&with_nodes);
}
