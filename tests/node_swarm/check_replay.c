/* Records datagrams and replays them; check_replay.h states the invariant. */
#include "check_replay.h"

#include <inttypes.h>
#include <string.h>

#include "world.h"

#include "common/node_calls.h"

/* ---- Recording ---- */

/* Returns a number that rises whenever a node drops a datagram that it might accept later. */
static uint64_t count_drops(const struct process *process) {
    struct selkie_node_stats stats;
    selkie_node_get_stats(process->node, &stats);
    return stats.ignored_no_key + stats.ignored_replayed + stats.greetings_sent + stats.memory_failures;
}

/* Low slots are overwritten more often, so the recordings are of all ages. */
static struct recording *draw_slot(struct world *world) {
    struct draw *draw = &world->host_draw;
    if (!world->plan->is_encrypted || world->phase != PHASE_FAULTS) {
        return NULL;
    }
    enum { GROUP_SIZE = 4 };
    size_t group = (size_t)__builtin_ctzll(draw_number(draw) | bit(COUNT_OF(world->recordings.items) / GROUP_SIZE - 1));
    struct recording *slot = &world->recordings.items[group * GROUP_SIZE + draw_below(draw, GROUP_SIZE)];
    return draw_chance(draw, 30) ? slot : NULL;
}

void replay_receive_and_record(struct process *receiver, const struct datagram *datagram) {
    struct world *world = receiver->world;
    struct recording *slot = draw_slot(world);
    uint64_t drops = slot != NULL ? count_drops(receiver) : 0;
    const struct selkie_inet from = network_source(world, datagram->from, datagram->is_from_second);
    selkie_node_receive(receiver->node, &from, datagram->bytes, datagram->size);
    process_after_call(receiver);
    if (slot != NULL && receiver->node != NULL && count_drops(receiver) == drops) {
        slot->receiver = receiver;
        slot->from = datagram->from;
        slot->is_from_second = datagram->is_from_second;
        slot->at_us = world->now_us;
        slot->size = datagram->size;
        memcpy(slot->bytes, datagram->bytes, datagram->size);
    }
}

/* ---- Replaying ---- */

/* Returns a hash of all that a program can see of its node, apart from the counters of traffic. */
static uint64_t hash_visible_state(const struct process *process) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    struct selkie_node_stats stats;
    selkie_node_get_stats(process->node, &stats);
    const uint64_t numbers[] = {
        process->notifications, members_hash_list(process), election_of(process->node, ELECTION).term,
        stats.messages_handled, stats.messages_lost,        stats.events_repaired};
    uint64_t hash = hash_bytes(0, numbers, sizeof numbers);
    while (selkie_node_next(process->node, &cursor, &member)) {
        hash = hash_number(hash, member.status);
    }
    return hash;
}

static void replay_to(struct process *target, unsigned from_address, const struct recording *recording) {
    struct world *world = target->world;
    const struct selkie_inet from = network_source(world, from_address, recording->is_from_second);
    uint64_t state = hash_visible_state(target), datagrams = target->datagrams_sent, bytes = target->bytes_sent;
    trace(world, TOPIC_REPLAY, target, "gets from %s a copy of the %zu bytes that %s got from %s at %.6f",
          network_name(world, from_address), recording->size, recording->receiver->name,
          network_name(world, recording->from), seconds(recording->at_us));
    count_check(world, REPLAY_INERT);
    if (target != recording->receiver) {
        count_situation(world, REPLAY_TO_OTHER_PROCESS);
    }
    selkie_node_receive(target->node, &from, recording->bytes, recording->size);
    process_after_call(target);
    if (target->node == NULL || hash_visible_state(target) != state) {
        violate(world, REPLAY_INERT, NO_SUBJECTS, "a replayed datagram changes the state of %s", target->name);
    } else if (target->datagrams_sent - datagrams > 1 || target->bytes_sent - bytes > recording->size) {
        violate(world, REPLAY_INERT, NO_SUBJECTS,
                "%s answers a copy of %zu bytes with %" PRIu64 " in %" PRIu64 " datagrams", target->name,
                recording->size, target->bytes_sent - bytes, target->datagrams_sent - datagrams);
    }
}

void replay_recorded_datagram(struct world *world) {
    struct draw *draw = &world->fault_draw;
    const struct recording *recording = &world->recordings.items[draw_below(draw, COUNT_OF(world->recordings.items))];
    if (recording->receiver == NULL) {
        return;
    }
    const struct machine *any_machine = &world->machines[draw_below(draw, world->plan->machine_count)];
    struct process *target = (draw_chance(draw, 60) ? recording->receiver->machine : any_machine)->process;
    unsigned from = draw_chance(draw, 80) ? recording->from : draw_below(draw, world->network.address_count);
    if (from != recording->from &&
        intruder_at(world, from) != NULL) { /* rights-admission would blame it for the answer */
        from = world->outsider.address;
    }

    /* Work that is due, or that waits for memory, would be done in the call and look like an effect of the copy. */
    if (process_is_responsive(target) && process_wake_time(target) > world->now_us &&
        target->machine->allocations_fail_until_us == 0) {
        replay_to(target, from, recording);
    }
}
