/* Carries datagrams and ICMP errors between machines, and applies the faults of the links. */
#include "network.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "world.h"

enum { PORT = 7946 };

/* ---- Addresses ---- */

void network_assign_address(struct world *world, struct machine *machine) {
    struct network *network = &world->network;
    machine->address = network->address_count++;
    network->machine_at[machine->address] = machine;
    snprintf(network->address_names[machine->address], sizeof *network->address_names, "%s@%u", machine->name,
             (unsigned char)(machine->address + 1));
}

struct selkie_inet network_inet(const struct world *world, unsigned address) {
    static const struct selkie_inet ipv4 = {.ip = {[10] = 0xff, 0xff, 10}}, ipv6 = {.ip = {0xfd}};
    struct selkie_inet inet = world->plan->is_ipv6 ? ipv6 : ipv4;
    inet.ip[15] = (uint8_t)(address + 1);
    selkie_inet_set_port(&inet, PORT);
    return inet;
}

/* A machine's second address differs from the one that it advertises in this byte, which network_address ignores. */
enum { SECOND_ADDRESS_BYTE = 14 };

struct selkie_inet network_source(const struct world *world, unsigned address, bool is_second) {
    struct selkie_inet inet = network_inet(world, address);
    inet.ip[SECOND_ADDRESS_BYTE] = is_second;
    return inet;
}

/* All machines are on two networks, and each advertises its address on one of them. As on a real machine, a datagram
 * leaves from the sender's address on the network of its destination. Hostile machines have one address. */
static bool leaves_from_second_address(const struct world *world, unsigned from, unsigned to, bool is_to_second) {
    const unsigned sender = world->network.machine_at[from]->index, receiver = world->network.machine_at[to]->index;
    if (sender == HOSTILE_INDEX || receiver == HOSTILE_INDEX) {
        return false;
    }
    const uint64_t machines = world->plan->machines_on_second_network;
    const bool advertise_on_same_network = ((machines & bit(sender)) != 0) == ((machines & bit(receiver)) != 0);
    return advertise_on_same_network == is_to_second;
}

unsigned network_address(const struct selkie_inet *inet) {
    return (inet->ip[15] - 1u) % ADDRESSES_MAX;
}

const char *network_name(const struct world *world, unsigned address) {
    return world->network.address_names[address];
}

struct process *network_process_at(const struct world *world, unsigned address) {
    const struct machine *machine = world->network.machine_at[address];
    return machine->address == address ? machine->process : NULL;
}

/* ---- Links ---- */

static const struct impairment *link_between(const struct world *world, unsigned from, unsigned to) {
    const struct network *network = &world->network;
    return network->links[network->machine_at[from]->index][network->machine_at[to]->index];
}

/* Returns the amount of a fault on the link between two addresses, or 0 if the link does not have the fault now. */
static uint32_t impairment(const struct world *world, unsigned from, unsigned to, enum impairment_kind kind) {
    const struct impairment *link = link_between(world, from, to);
    return world->now_us < link[kind].until_us ? link[kind].amount : 0;
}

bool network_is_cut_off(const struct world *world, const struct machine *machine) {
    for (const struct machine *other = world->machines; other < world->machines + world->plan->machine_count; other++) {
        if (other != machine && impairment(world, machine->address, other->address, LINK_CUT) == 0 &&
            impairment(world, other->address, machine->address, LINK_CUT) == 0) {
            return false;
        }
    }
    return true;
}

void network_end_cuts(struct world *world) {
    for (unsigned from = 0; from < MACHINES_MAX; from++) {
        for (unsigned to = 0; to < MACHINES_MAX; to++) {
            struct impairment *cut = &world->network.links[from][to][LINK_CUT];
            cut->until_us = smaller(cut->until_us, world->now_us);
        }
    }
}

bool network_is_silent_until(const struct world *world, unsigned from, unsigned to, uint64_t until_us) {
    const struct impairment *link = link_between(world, from, to);
    return link[LINK_CUT].until_us >= until_us && link[LINK_DELAY].until_us + LINK_DELAY_MAX_US <= world->now_us;
}

bool network_was_reliable_since(const struct world *world, unsigned one, unsigned other, uint64_t since_us) {
    const struct impairment *there = link_between(world, one, other), *back = link_between(world, other, one);
    for (enum impairment_kind kind = 0; kind < IMPAIRMENT_KIND_COUNT; kind++) {
        if (kind != LINK_DUPLICATES && (there[kind].until_us > since_us || back[kind].until_us > since_us)) {
            return false;
        }
    }
    return true;
}

static bool is_dropped(struct world *world, unsigned from, unsigned to, size_t size) {
    uint32_t mtu = impairment(world, from, to, LINK_MTU);
    if (mtu != 0 && size > mtu) {
        count_situation(world, DATAGRAM_OVER_MTU);
        return true;
    }
    return impairment(world, from, to, LINK_CUT) != 0 ||
           draw_chance(&world->network.draw, impairment(world, from, to, LINK_LOSS));
}

static uint64_t draw_arrival(struct world *world, unsigned from, unsigned to) {
    struct draw *draw = &world->network.draw;
    uint64_t delay_us = draw_between(draw, world->plan->latency_us, 2 * world->plan->latency_us);
    if (draw_chance(draw, 50)) {
        delay_us += draw_between(draw, 0, impairment(world, from, to, LINK_DELAY));
    }
    return world->now_us + delay_us;
}

uint64_t network_draw_passage(struct world *world, unsigned from, unsigned to, size_t size) {
    return is_dropped(world, from, to, size) ? NEVER : draw_arrival(world, from, to);
}

/* ---- Arrival ---- */

static void deliver_refusal(struct world *world, const struct action *action) {
    if (process_is_responsive(action->process)) {
        const struct selkie_inet address = network_inet(world, (unsigned)action->number);
        members_on_refusal(action->process, (unsigned)action->number);
        selkie_node_unreachable(action->process->node, &address);
        process_after_call(action->process);
    }
}

static void refuse(struct world *world, const struct datagram *datagram) {
    const struct machine *machine = world->network.machine_at[datagram->to];
    struct process *sender = network_process_at(world, datagram->from);
    if (machine->address == datagram->to && machine->refuses_datagrams && sender != NULL &&
        !is_dropped(world, datagram->to, datagram->from, 0)) {
        world_schedule(world, draw_arrival(world, datagram->to, datagram->from),
                       (struct action){.run = deliver_refusal, .process = sender, .number = datagram->to});
    }
}

static void deliver_datagram(struct world *world, const struct action *action) {
    struct datagram *datagram = action->datagram;
    struct process *receiver = network_process_at(world, datagram->to);
    struct intruder *intruder = intruder_at(world, datagram->to);
    if (intruder != NULL) {
        intruder_receive(intruder, datagram);
    } else if (receiver == NULL) {
        refuse(world, datagram);
    } else if (process_is_responsive(receiver)) {
        receiver->buffered_datagrams = 0;
        trace(world, TOPIC_DATAGRAMS, receiver, "receives %zu bytes from %s, first byte %u", datagram->size,
              network_name(world, datagram->from), datagram->bytes[0]);
        if (datagram->sender != NULL && secrecy_is_in_session(datagram->bytes)) {
            revocations_on_contact(receiver, datagram->sender, datagram->revocations);
        }
        replay_receive_and_record(receiver, datagram);
    } else if (receiver->buffered_datagrams++ < SOCKET_BUFFER_DATAGRAMS) {
        world_schedule(world, receiver->paused_until_us, *action);
        return;
    }
    free(datagram);
}

/* ---- Sending ---- */

static struct datagram *transmit(struct world *world, unsigned from, unsigned to, const void *bytes, size_t size,
                                 uint64_t arrival_us) {
    struct datagram *datagram = must_resize(NULL, sizeof *datagram + size);
    *datagram = (struct datagram){.from = from, .to = to, .size = size};
    memcpy(datagram->bytes, bytes, size);
    world_schedule(world, arrival_us != NEVER ? arrival_us : draw_arrival(world, from, to),
                   (struct action){.run = deliver_datagram, .datagram = datagram});
    return datagram;
}

void network_inject(struct world *world, unsigned from, unsigned to, const void *bytes, size_t size,
                    uint64_t arrival_us) {
    if (to < world->network.address_count) {
        (void)transmit(world, from, to, bytes, size, arrival_us);
    }
}

void network_send(struct process *sender, const struct selkie_inet *to_inet, const void *bytes, size_t size) {
    struct world *world = sender->world;
    unsigned from = sender->machine->address, to = network_address(to_inet);
    const bool is_to_second = to_inet->ip[SECOND_ADDRESS_BYTE] != 0 && world->plan->machines_on_second_network != 0;
    const struct selkie_inet known = network_source(world, to, is_to_second);
    count_check(world, NODE_CONTRACT);
    if (size == 0 || size > world->plan->max_datagram_size || to >= world->network.address_count ||
        !selkie_inet_same_address(to_inet, &known)) {
        violate(world, NODE_CONTRACT, NO_SUBJECTS, "%s sends %zu bytes: a wrong size, or to an invented address",
                sender->name, size);
        return;
    }
    bool dropped = is_dropped(world, from, to, size);
    world->trace.hash = hash_bytes(world->trace.hash, bytes, size);
    trace(world, TOPIC_DATAGRAMS, sender, "sends %zu bytes to %s%s", size, network_name(world, to),
          dropped ? ": dropped" : "");
    secrecy_on_send(sender, to, bytes, size);
    if (dropped) {
        return;
    }
    const bool is_from_second = leaves_from_second_address(world, from, to, is_to_second);
    if (is_from_second) {
        count_situation(world, SECOND_SOURCE_ADDRESS);
    }
    struct datagram *datagram = transmit(world, from, to, bytes, size, NEVER);
    datagram->is_from_second = is_from_second;
    datagram->sender = sender;
    datagram->revocations = sender->revocations.held;
    outsider_overhear(world, datagram);
    if (draw_chance(&world->network.draw, impairment(world, from, to, LINK_DUPLICATES))) {
        transmit(world, from, to, bytes, size, NEVER)->is_from_second = is_from_second;
    }
}
