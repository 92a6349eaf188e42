/* Hosts the nodes of visitors, and carries their datagrams. */
#include "visitors.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/authority.h"
#include "node_swarm/world.h"
#include "selkie/private/agent.h"
#include "selkie/private/members.h"

#define LATENCY_US SELKIE_MS(1)
#define STAY_US SELKIE_MS(500)
#define SIGNER_STAY_US SELKIE_S(5) /* until its deletes have spread */
#define LEAVE_TIMEOUT_US SELKIE_S(1)
#define RENEW_EVERY_US SELKIE_MS(50)

enum { WITH_STORE_PERCENT = 20, STORE_SIZE = 1 << 20 };
enum { LONG_RIGHTS_SIZE = 390, RENEWALS_AT_ONCE = 20 };

/* ---- Addresses and datagrams. Here, the addresses from ADDRESSES_MAX on are those of the visitors ---- */

static struct selkie_inet inet_of(const struct world *world, unsigned address) {
    if (address < ADDRESSES_MAX) {
        return network_inet(world, address);
    }
    struct selkie_inet inet = network_inet(world, ADDRESSES_MAX - 1);
    inet.ip[13] = (uint8_t)(1 + address / 256);
    inet.ip[14] = (uint8_t)(address % 256);
    return inet;
}

static unsigned address_of(const struct selkie_inet *inet) {
    return is_visitor(inet) ? (inet->ip[13] - 1u) * 256 + inet->ip[14] : network_address(inet);
}

unsigned visitors_number(const struct selkie_inet *address) {
    return address_of(address) - ADDRESSES_MAX;
}

static selkie_node *visiting_node_at(const struct world *world, unsigned address) {
    return world->visitors.items[address - ADDRESSES_MAX].node;
}

static void deliver_datagram(struct world *world, const struct action *action) {
    struct datagram *datagram = action->datagram;
    const struct selkie_inet from = inet_of(world, datagram->from);
    if (datagram->to < ADDRESSES_MAX) {
        struct process *receiver = network_process_at(world, datagram->to);
        selkie_node_receive(receiver->node, &from, datagram->bytes, datagram->size);
        process_after_call(receiver);
    } else if (visiting_node_at(world, datagram->to) != NULL) {
        selkie_node_receive(visiting_node_at(world, datagram->to), &from, datagram->bytes, datagram->size);
    }
    free(datagram);
}

static void transmit(struct world *world, unsigned from, unsigned to, const void *bytes, size_t size) {
    if (to >= ADDRESSES_MAX && visiting_node_at(world, to) == NULL) {
        return;
    }
    struct datagram *datagram = must_resize(NULL, sizeof *datagram + size);
    *datagram = (struct datagram){.from = from, .to = to, .size = size};
    memcpy(datagram->bytes, bytes, size);
    world_schedule(world, world->now_us + LATENCY_US, (struct action){.run = deliver_datagram, .datagram = datagram});
}

void visitors_receive(struct process *sender, const struct selkie_inet *to, const void *bytes, size_t size) {
    struct world *world = sender->world;
    const unsigned address = address_of(to);
    if (size == 0 || size > world->plan->max_datagram_size || address - ADDRESSES_MAX >= world->visitors.count) {
        violate(world, NODE_CONTRACT, NO_SUBJECTS, "%s sends %zu bytes: a wrong size, or to an invented visitor",
                sender->name, size);
        return;
    }
    trace(world, TOPIC_DATAGRAMS, sender, "sends %zu bytes to v%u", size, address - ADDRESSES_MAX);
    secrecy_on_send(sender, address, bytes, size);
    transmit(world, sender->machine->address, address, bytes, size);
}

/* ---- The host ---- */

static uint64_t read_clock(void *ctx) {
    const struct visitor *visitor = ctx;
    return visitor->world->now_us;
}

static uint64_t read_wall_clock(void *ctx) {
    return SELKIE_MS(WALL_CLOCK_START_MS) + read_clock(ctx);
}

static int send_datagram(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    const struct visitor *visitor = ctx;
    transmit(visitor->world, ADDRESSES_MAX + visitor->number, address_of(to), bytes, size);
    return 0;
}

static void draw_random(void *ctx, void *bytes, size_t size) {
    const struct visitor *visitor = ctx;
    fill_random(&visitor->world->visitors.draw, bytes, size);
}

static void wake(struct world *world, const struct action *action) {
    struct visitor *visitor = &world->visitors.items[action->subject];
    if (visitor->node != NULL && visitor->wake_us <= world->now_us) {
        visitor->wake_us = NEVER;
        selkie_node_wake(visitor->node);
    }
}

static void set_timer(void *ctx, uint64_t at_us) {
    struct visitor *visitor = ctx;
    visitor->wake_us = at_us;
    if (at_us != NEVER) {
        world_schedule(visitor->world, at_us, (struct action){.run = wake, .subject = visitor->number});
    }
}

static void free_node(struct visitor *visitor) {
    selkie_node *node = visitor->node;
    visitor->node = NULL;
    selkie_node_free(node);
}

static void on_left(void *ctx, bool heard) {
    (void)heard;
    free_node(ctx);
}

/* ---- Visits ---- */

static void expect_success(const struct visitor *visitor, const char *what, int error) {
    if (error != 0) {
        violate(visitor->world, NODE_CONTRACT, NO_SUBJECTS, "%s cannot %s: %s", visitor->name, what,
                selkie_node_error_name(error));
    }
}

/* It has the keys and authorities of the first machine. */
static const char *make_credential(const struct visitor *visitor, const char *rights, uint64_t serial,
                                   char text[CREDENTIAL_TEXT_SIZE]) {
    struct machine machine = {.trust = visitor->world->machines[0].trust, .rights = rights};
    memcpy(machine.trust.signer.name, visitor->name, NAME_SIZE);
    machine.trust.signer.serial = serial;
    return operator_credential(&machine, text);
}

static struct visitor *start_visitor(struct world *world, bool has_store) {
    struct visitor *visitor = &world->visitors.items[world->visitors.count];
    *visitor = (struct visitor){.world = world, .number = world->visitors.count++};
    snprintf(visitor->name, sizeof visitor->name, "v%u", visitor->number % VISITORS_MAX);

    char credential[CREDENTIAL_TEXT_SIZE];
    unsigned char key[SELKIE_KEY_SIZE];
    process_make_key(world->machines[0].keys[0], key);
    const struct selkie_host host = {.struct_size = sizeof host,
                                     .ctx = visitor,
                                     .now = read_clock,
                                     .wall_clock = read_wall_clock,
                                     .send = send_datagram,
                                     .wake_at = set_timer,
                                     .random = draw_random,
                                     .left = on_left};
    struct selkie_node_options options = {.struct_size = sizeof options,
                                          .host = &host,
                                          .address = inet_of(world, ADDRESSES_MAX + visitor->number),
                                          .name = visitor->name,
                                          .keys = key,
                                          .key_count = world->machines[0].key_count,
                                          .trusted_network = true,
                                          .max_datagram_size = world->plan->max_datagram_size,
                                          .kv_size = has_store ? STORE_SIZE : 0,
                                          .credential = make_credential(visitor, "all", 1, credential)};
    selkie_inet_set_generation(&options.address, read_wall_clock(visitor) / 1000);
    if (selkie_node_new(&visitor->node, &options) != 0) {
        abort(); /* its allocator does not fail */
    }
    const uint64_t forget_after_us = world->plan->ageing.past.forget_after_us;
    expect_success(visitor, "be disposable", selkie_node_set_forget_after(visitor->node, forget_after_us));
    return visitor;
}

static void join_cluster(struct visitor *visitor) {
    struct world *world = visitor->world;
    const struct machine *machine = &world->machines[draw_below(&world->visitors.draw, world->plan->machine_count)];
    const struct selkie_inet seed = network_inet(world, machine->address);
    char text[SELKIE_INET_TEXT_SIZE];
    trace(world, TOPIC_MEMBERS, NULL, "%s joins through %s", visitor->name, machine->name);
    expect_success(visitor, "join", selkie_node_join(visitor->node, selkie_inet_format(&seed, text)));
}

static void end_visit(struct world *world, const struct action *action) {
    struct visitor *visitor = &world->visitors.items[action->subject];
    const bool crashes = draw_chance(&world->visitors.draw, world->plan->ageing.past.crash_percent);
    trace(world, TOPIC_MEMBERS, NULL, "%s %s", visitor->name, crashes ? "crashes" : "leaves");
    if (crashes) {
        struct selkie_kv_status status = {.struct_size = sizeof status};
        selkie_node_kv_get_status(visitor->node, &status);
        world->visitors.missed_stores += status.limit > 0 && world->plan->ageing.past.forget_after_us == 0;
        free_node(visitor);
    } else {
        expect_success(visitor, "leave", selkie_node_leave(visitor->node, LEAVE_TIMEOUT_US));
    }
}

static void leave_traces_in_store(struct visitor *visitor) {
    char key[KV_KEY_TEXT_SIZE];
    snprintf(key, sizeof key, AGEING_KEYS "%s", visitor->name);
    const struct selkie_kv_entry entry = {
        .struct_size = sizeof entry, .key = key, .value = "v", .value_size = 1, .is_ephemeral = true};
    expect_success(visitor, "set an entry", selkie_node_kv_set(visitor->node, &entry));
    ageing_delete(visitor->world, visitor->node, key, false);
}

void visitors_begin_visit(struct world *world) {
    const bool has_store = world->plan->kv.key_count != 0 && draw_chance(&world->visitors.draw, WITH_STORE_PERCENT);
    struct visitor *visitor = start_visitor(world, has_store);
    if (has_store) {
        leave_traces_in_store(visitor);
    }
    if (guest != NULL && guest->start_visitor != NULL) {
        guest->start_visitor(visitor);
    }
    join_cluster(visitor);
    world_schedule(world, world->now_us + STAY_US, (struct action){.run = end_visit, .subject = visitor->number});
}

void visitors_sign_deletes(struct world *world, unsigned signers, unsigned long_keys) {
    /* Long rights make fewer certificates take the same space. */
    char rights[LONG_RIGHTS_SIZE + sizeof ",event:e000"] = "store:*";
    for (unsigned i = 0; strlen(rights) < LONG_RIGHTS_SIZE; i++) {
        snprintf(rights + strlen(rights), sizeof ",event:e000", ",event:e%03u", i % 1000);
    }
    struct visitor *visitor = start_visitor(world, true);
    if (guest != NULL && guest->start_signer != NULL) {
        guest->start_signer(visitor);
    }
    join_cluster(visitor);
    for (unsigned i = 0; i < signers; i++) {
        char credential[CREDENTIAL_TEXT_SIZE], key[KV_KEY_TEXT_SIZE];
        make_credential(visitor, rights, operator_next_serial(world), credential);
        expect_success(visitor, "reload", selkie_node_set_credential(visitor->node, credential));
        snprintf(key, sizeof key, AGEING_KEYS "r%u", i);
        ageing_delete(world, visitor->node, key, false);
        for (unsigned number = i; number < long_keys; number += signers) {
            ageing_delete_long_key(world, visitor->node, number);
        }
        if (i % RENEWALS_AT_ONCE == 0) {
            world_run_until(world, world->now_us + RENEW_EVERY_US);
        }
    }
    world_schedule(world, world->now_us + SIGNER_STAY_US,
                   (struct action){.run = end_visit, .subject = visitor->number});
}

uint64_t visitors_signing_us(unsigned signers) {
    return signers * RENEW_EVERY_US / RENEWALS_AT_ONCE;
}

/* ---- The run ---- */

void visitors_init(struct world *world) {
    world->visitors.draw = draw_stream(world->plan->seed, STREAM_VISITORS);
}

static void check_none_is_active(const struct process *process) {
    struct selkie_cursor cursor = {0};
    struct selkie_member member = {.struct_size = sizeof member};
    while (selkie_next(selkie_node_engine(process->node), &cursor, &member)) {
        struct selkie_inet identity;
        memcpy(&identity, member.identity, sizeof identity);
        if (member.state != SELKIE_DOWN && is_visitor(&identity)) {
            report_unsettled(process->world, MEMBERS_CONVERGE, NO_SUBJECTS, "%s considers v%u active", process->name,
                             address_of(&identity) - ADDRESSES_MAX);
        }
    }
}

static void check_all_are_forgotten(const struct process *process) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    /* P31.63: the time of a visitor in an old snapshot begins only once the process has listed it as failed. */
    if (selkie_node_awaits_absent(process->node)) {
        report_unsettled(process->world, MEMBERS_CONVERGE, NO_SUBJECTS, "%s waits for absent members", process->name);
    }
    while (selkie_node_next(process->node, &cursor, &member)) {
        if (is_visitor(&member.address) && member.status == SELKIE_MEMBER_FAILED && member.name[0] != '\0') {
            report_unsettled(process->world, MEMBERS_CONVERGE, NO_SUBJECTS, "%s does not forget %s", process->name,
                             member.name);
        }
    }
}

void visitors_check_down(struct world *world) {
    FOR_EACH_PROCESS(world, process) {
        if (world->visitors.count != 0) {
            check_none_is_active(process);
        }
    }
}

void visitors_check_settled(struct world *world) {
    const struct past_plan *past = &world->plan->ageing.past;
    visitors_check_down(world);
    FOR_EACH_PROCESS(world, process) {
        if (past->forget_after_us != 0) {
            check_all_are_forgotten(process);
        }
    }
}

void visitors_stop(struct world *world) {
    for (unsigned i = 0; i < world->visitors.count; i++) {
        free_node(&world->visitors.items[i]);
    }
}
