/* Compares the owners that processes name; check_owners.h states the invariants. */
#include "check_owners.h"

#include <string.h>

#include "inside.h"
#include "workload.h"
#include "world.h"

struct ownership {
    const struct process *process;
    uint64_t list_hash, availability_hash;
    struct selkie_inet key_owners[3], job_owners[3]; /* zero where there are fewer */
};

static bool is_agent(const struct world *world, const struct selkie_inet *address) {
    return world->network.machine_at[network_address(address)]->plan->role == ROLE_AGENT;
}

static void check_job_owner(const struct process *process, const struct selkie_inet *owner) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    bool has_agent = false;
    while (selkie_node_next(process->node, &cursor, &member)) {
        if (!members_is_live(member.status)) {
            continue;
        }
        if (member.name[0] == '\0') {
            return; /* until a member's data has arrived, nobody knows whether it is an agent */
        }
        const char *weight = selkie_node_tag(&member, "weight");
        has_agent |= is_agent(process->world, &member.address) && intruder_of_member(process->world, &member) == NULL &&
                     (weight == NULL || strcmp(weight, "0") != 0);
    }
    count_check(process->world, OWNERS_JOBS);
    if (owner != NULL ? !is_agent(process->world, owner) : has_agent) {
        violate(process->world, OWNERS_JOBS, NO_SUBJECTS, "%s gives a job to %s, and not to an agent", process->name,
                owner != NULL ? network_name(process->world, network_address(owner)) : "nobody");
    }
}

static bool was_ever_unavailable(const struct world *world, const struct selkie_inet *address) {
    for (unsigned i = 0; i < world->process_count; i++) {
        if (world->processes[i].was_unavailable &&
            (world->processes[i].addresses & bit(network_address(address))) != 0) {
            return true;
        }
    }
    return false;
}

static uint64_t hash_view(const struct process *process) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    while (selkie_node_next(process->node, &cursor, &member)) {
        if (members_is_live(member.status) && was_ever_unavailable(process->world, &member.address)) {
            return hash_number(members_hash_list(process), selkie_view_digest(selkie_node_engine(process->node)));
        }
    }
    return members_hash_list(process);
}

/* ---- Impaired members ---- */

static bool is_available_receiver(const struct world *world, const struct selkie_node_member *member) {
    return world->network.machine_at[network_address(&member->address)]->plan->role == ROLE_RECEIVER &&
           !was_ever_unavailable(world, &member->address);
}

static void check_impaired_come_last(const struct process *process, unsigned char key) {
    struct selkie_inet owners[SELKIE_NODE_OWNERS_MAX];
    size_t count = selkie_node_owners(process->node, &key, 1, NULL, owners, COUNT_OF(owners));
    bool follows_impaired = false;
    for (size_t i = 0; i < count; i++) {
        struct selkie_node_member owner;
        if (!selkie_node_find(process->node, &owners[i], &owner) || !is_available_receiver(process->world, &owner)) {
            continue;
        }
        if (owner.is_impaired) {
            count_check(process->world, OWNERS_IMPAIRED);
            follows_impaired = true;
        } else if (follows_impaired) {
            violate(process->world, OWNERS_IMPAIRED, NO_SUBJECTS, "%s ranks %s after an impaired member", process->name,
                    owner.name);
        }
    }
}

/* ---- Stable owners ---- */

/* Returns the number of a member's ID, or -1 if it has none or another weight than 1. */
static int plain_id_of(const struct selkie_node_member *member) {
    const char *id = selkie_node_tag(member, "owner-id"), *weight = selkie_node_tag(member, "weight");
    return id != NULL && (weight == NULL || strcmp(weight, "1") == 0) ? id[0] - 'a' : -1;
}

static void check_is_latest(const struct process *process, const struct selkie_node_member *owner) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member other;
    while (selkie_node_next(process->node, &cursor, &other)) {
        if (!members_is_live(other.status) || plain_id_of(&other) != plain_id_of(owner) ||
            selkie_inet_same_address(&other.address, &owner->address)) {
            continue;
        }
        count_situation(process->world, OWNER_SUPERSEDED);
        if (selkie_inet_generation(&other.address) > selkie_inet_generation(&owner->address)) {
            violate(process->world, OWNERS_STABLE, NO_SUBJECTS, "%s names %s as an owner, although %s is later",
                    process->name, owner->name, other.name);
        }
    }
}

static void check_stable(const struct process *process, unsigned char key) {
    struct world *world = process->world;
    struct selkie_inet owners[SELKIE_NODE_OWNERS_MAX];
    size_t count = selkie_node_owners(process->node, &key, 1, NULL, owners, COUNT_OF(owners));
    int previous = -1;
    for (size_t i = 0; i < count; i++) {
        struct selkie_node_member owner;
        if (!selkie_node_find(process->node, &owners[i], &owner) || plain_id_of(&owner) < 0) {
            continue;
        }
        check_is_latest(process, &owner);
        if (!is_available_receiver(world, &owner) || owner.is_impaired) {
            continue; /* these come last */
        }
        int id = plain_id_of(&owner);
        if (previous >= 0) {
            count_check(world, OWNERS_STABLE);
            world->owners.was_before[key][previous][id] = true;
        }
        if (previous >= 0 && world->owners.was_before[key][id][previous]) {
            violate(world, OWNERS_STABLE, NO_SUBJECTS, "%s ranks the IDs %c and %c in another order than before",
                    process->name, 'a' + previous, 'a' + id);
        }
        previous = id;
    }
}

/* ---- Agreement ---- */

/* The part of the members' data that their list does not show. While new data is missing, the former counts. */
static uint64_t hash_availability(const struct process *process) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    uint64_t sum = 0;
    while (selkie_node_next(process->node, &cursor, &member)) {
        const unsigned value = members_is_live(member.status) ? inside_availability(process->node, &member.address) : 0;
        sum += value != 0 ? hash_bytes(value, &member.address, sizeof member.address) : 0;
    }
    return sum;
}

static struct ownership find_owners(const struct process *process, unsigned char key) {
    struct ownership found = {
        .process = process, .list_hash = hash_view(process), .availability_hash = hash_availability(process)};
    size_t alive;
    selkie_node_owners(process->node, &key, 1, workload_among(key), found.key_owners, COUNT_OF(found.key_owners));
    size_t count =
        selkie_node_job_owners(process->node, &key, 1, NULL, found.job_owners, COUNT_OF(found.job_owners), &alive);
    check_job_owner(process, count > 0 ? &found.job_owners[0] : NULL);
    return found;
}

static void check_agreement(struct world *world, const struct ownership *a, const struct ownership *b) {
    bool same_for_key =
        a->availability_hash != b->availability_hash || memcmp(a->key_owners, b->key_owners, sizeof a->key_owners) == 0;
    bool same_for_job = memcmp(a->job_owners, b->job_owners, sizeof a->job_owners) == 0;
    count_check(world, OWNERS_AGREE);
    if (!same_for_key || !same_for_job) {
        violate(world, OWNERS_AGREE, NO_SUBJECTS, "%s and %s have the same member list, but other owners for a %s",
                a->process->name, b->process->name, same_for_key ? "job" : "key");
    }
}

void owners_check(struct world *world) {
    struct ownership found[MACHINES_MAX];
    size_t count = 0;
    unsigned char key = (unsigned char)draw_number(&world->host_draw);
    FOR_EACH_PROCESS(world, process) {
        found[count] = find_owners(process, key);
        check_impaired_come_last(process, key);
        if (world->plan->serving.owner_ids > 0) {
            check_stable(process, key % KEY_COUNT);
        }
        for (size_t i = 0; i < count; i++) {
            if (found[i].list_hash == found[count].list_hash) {
                check_agreement(world, &found[i], &found[count]);
            }
        }
        count++;
    }
}
