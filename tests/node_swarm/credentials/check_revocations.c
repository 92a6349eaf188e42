/* Keeps the ledger and what each process has of it; check_revocations.h states the invariants. */
#include "check_revocations.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/authority.h"
#include "node_swarm/world.h"

#define SPREAD_US SELKIE_S(3)
#define REPORT_DELAY_MAX_US SELKIE_MS(1400)

enum { SPREAD_ROUND_TRIPS = 6 };

/* ---- Sets of revocations ---- */

/* Returns the revocations that cover a certificate. */
static uint64_t covering(const struct world *world, const struct signer *signer) {
    uint64_t set = 0;
    for (unsigned i = 0; i < world->ledger.count; i++) {
        const struct signer *limit = &world->ledger.items[i].limit;
        bool is_same_name = limit->authority == signer->authority && strcmp(limit->name, signer->name) == 0;
        set |= is_same_name && signer->serial < limit->serial ? bit(i) : 0;
    }
    return set;
}

/* Returns the revocation with this line and the lower ones that it stands for, or 0. */
static uint64_t implied_by(const struct world *world, const char *line) {
    for (unsigned i = 0; i < world->ledger.count; i++) {
        struct signer limit = world->ledger.items[i].limit;
        if (strcmp(world->ledger.items[i].line, line) == 0) {
            uint64_t higher = covering(world, &limit);
            limit.serial = 0;
            return covering(world, &limit) & ~higher;
        }
    }
    return 0;
}

static uint64_t trusted_by(const struct process *process) {
    uint64_t set = 0;
    for (unsigned i = 0; i < process->world->ledger.count; i++) {
        set |= (process->trust.authorities & bit(process->world->ledger.items[i].limit.authority)) != 0 ? bit(i) : 0;
    }
    return set;
}

static uint64_t listed_by(const struct process *process) {
    struct selkie_cursor cursor = {0};
    struct selkie_revocation revocation;
    uint64_t set = 0;
    while (selkie_node_next_revocation(process->node, &cursor, &revocation)) {
        set |= implied_by(process->world, revocation.line);
    }
    return set;
}

bool revocations_exclude(const struct process *process, const struct signer *signer) {
    return (process->trust.authorities & bit(signer->authority)) == 0 ||
           (process->revocations.held & covering(process->world, signer)) != 0;
}

/* ---- The operator ---- */

bool revocations_can_issue(const struct world *world) {
    return world->ledger.count + INTRUDERS_MAX < ISSUED_MAX;
}

static void import(struct process *process, unsigned number) {
    struct world *world = process->world;
    const struct issued_revocation *issued = &world->ledger.items[number];
    trace(world, TOPIC_FAULTS, process, "is given revocation %u: %s of authority %u before %" PRIu64, number,
          issued->limit.name, issued->limit.authority, issued->limit.serial);
    int error = selkie_node_revoke(process->node, issued->line);
    if (error != 0 && error != SELKIE_NODE_E_NO_MEMORY) {
        violate(world, NODE_CONTRACT, NO_SUBJECTS, "%s cannot revoke: %s", process->name,
                selkie_node_error_name(error));
    }
    process_after_call(process);
}

void revocations_issue(struct world *world, struct process *process, const struct signer *signer, uint64_t before) {
    unsigned number = world->ledger.count++;
    struct issued_revocation *issued = &world->ledger.items[number];
    issued->limit = *signer;
    issued->limit.serial = before;
    snprintf(issued->line, sizeof issued->line, "%s", authority_revocation(signer->authority, signer->name, before));
    if (process_can_call(process) && (trusted_by(process) & bit(number)) != 0) {
        import(process, number);
    }
}

void revocations_import_lost(struct world *world) {
    uint64_t held = 0;
    FOR_EACH_PROCESS(world, process) {
        held |= process->revocations.held;
    }
    struct process *first = world_next_process(world, 0);
    uint64_t lost = process_can_call(first) ? trusted_by(first) & ~held : 0;
    if (lost != 0) {
        import(first, 63 - (unsigned)__builtin_clzll(lost));
    }
}

/* ---- The file ---- */

const char *revocations_file(const struct world *world, const struct machine *machine) {
    static char text[ISSUED_MAX * REVOCATION_LINE_SIZE];
    size_t length = 0;
    text[0] = '\0';
    for (unsigned i = 0; i < world->ledger.count; i++) {
        if ((machine->stored_revocations & bit(i)) != 0) {
            length += (size_t)snprintf(text + length, sizeof text - length, "%s", world->ledger.items[i].line);
        }
    }
    return text;
}

bool inject_lost_revocations(const struct fault *fault) {
    if (fault->machine->stored_revocations == 0 ||
        !fault_restart_process(fault, "is killed, and its revocations are deleted", true)) {
        return false;
    }
    fault->machine->stored_revocations = 0;
    return true;
}

void revocations_on_start(struct process *process) {
    process->revocations.held = process->machine->stored_revocations;
    if ((process->revocations.held & trusted_by(process)) != 0) {
        count_situation(process->world, REVOCATION_RELOADED);
    }
}

void revocations_on_revoked(struct process *process, const struct selkie_revocation *revocation) {
    uint64_t implied = implied_by(process->world, revocation->line);
    trace(process->world, TOPIC_TRUST, process, "has the revocation of %s before %" PRIu64, revocation->name,
          revocation->before);
    if (implied == 0) {
        violate(process->world, REVOCATION_KEPT, NO_SUBJECTS, "%s has a revocation of %s that nobody issued",
                process->name, revocation->name);
    }
    process->revocations.held |= implied;
    process->machine->stored_revocations |= implied;
}

void revocations_check_process(struct process *process) {
    struct world *world = process->world;
    uint64_t *since_us = &process->revocations.differs_since_us;
    if (world->ledger.count == 0) {
        return;
    }
    uint64_t held = process->revocations.held & trusted_by(process), listed = listed_by(process);
    count_check(world, REVOCATION_KEPT);
    if ((held & ~listed) != 0) {
        violate(world, REVOCATION_KEPT, NO_SUBJECTS, "%s has lost revocation %d", process->name,
                __builtin_ctzll(held & ~listed));
    } else if (held == listed || kv_undisturbed_since(process) > world->now_us) {
        *since_us = 0;
    } else if (*since_us == 0) {
        *since_us = world->now_us;
    } else if (world->now_us > *since_us + REPORT_DELAY_MAX_US) {
        violate(world, REVOCATION_KEPT, NO_SUBJECTS, "%s was not told of a revocation that it lists", process->name);
    }
}

/* ---- Spreading ---- */

static uint64_t spread_limit_us(const struct world *world) {
    return SPREAD_US + SPREAD_ROUND_TRIPS * 4 * world->plan->latency_us;
}

static bool was_undisturbed_since(const struct process *process, uint64_t since_us) {
    return process_can_call(process) && larger(process->started_us, process->kv.restored_us) <= since_us &&
           process->reloaded_us <= since_us && kv_undisturbed_since(process) <= since_us;
}

/* action.subject is the process that had the set action.number. */
static void check_spread(struct world *world, const struct action *action) {
    struct process *receiver = action->process;
    const struct process *sender = &world->processes[action->subject];
    uint64_t since_us = world->now_us - spread_limit_us(world);
    uint64_t missing = action->number & trusted_by(receiver) & ~receiver->revocations.held;
    receiver->revocations.awaits_spread = false;
    if (!was_undisturbed_since(receiver, since_us) || !was_undisturbed_since(sender, since_us) ||
        !network_was_reliable_since(world, sender->machine->address, receiver->machine->address, since_us)) {
        return;
    }
    count_check(world, REVOCATION_SPREAD);
    if (missing != 0) {
        violate(world, REVOCATION_SPREAD, NO_SUBJECTS, "%s lacks revocation %d, which %s had at %.3f s", receiver->name,
                __builtin_ctzll(missing), sender->name, seconds(since_us));
    }
}

static void expect_spread(struct process *receiver, const struct process *sender, uint64_t set) {
    struct world *world = receiver->world;
    receiver->revocations.awaits_spread = true;
    world_schedule(world, world->now_us + spread_limit_us(world),
                   (struct action){.run = check_spread, .process = receiver, .subject = sender->index, .number = set});
}

void revocations_on_contact(struct process *receiver, const struct process *sender, uint64_t held) {
    uint64_t missing = held & ~receiver->revocations.held;
    if (missing != 0 && !receiver->revocations.awaits_spread) {
        expect_spread(receiver, sender, missing & trusted_by(receiver) & trusted_by(sender));
    }
}

void revocations_expect_everywhere(struct process *source) {
    FOR_EACH_PROCESS(source->world, process) {
        expect_spread(process, source, source->revocations.held);
    }
}

void revocations_check_settled(struct world *world) {
    FOR_EACH_PROCESS(world, process) {
        uint64_t missing = trusted_by(process) & ~process->revocations.held;
        if (missing != 0) {
            report_unsettled(world, REVOCATION_SPREAD, NO_SUBJECTS, "%s never gets revocation %d", process->name,
                             __builtin_ctzll(missing));
        }
    }
}
