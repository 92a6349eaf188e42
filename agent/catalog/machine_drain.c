/* The maintenance of an agent also drains the instances of the programs at its IP address. A program publishes that
 * itself, but it can be paused or old, so each reader also derives it from the agents at that address:
 *
 *     one agent    its instances are drained while that agent is in maintenance
 *     several      they are not drained, because nothing says which agent is that of the program
 *     none         they stay as they are, until the program restarts
 *
 * The last rule is for a reboot, in which the agent can stop before the programs. A live program counts only live
 * agents. A failed program counts only failed agents: the end of the maintenance must not make the instances of a dead
 * program pass, and a reader that restores both members after its own restart must find them drained. */

#include "agent/catalog/state.h"
#include "selkie/private/agent.h"

const char *machine_drain_reason(const struct catalog_member *member) {
    if (member->maintenance == NULL && member->is_machine_drained && member->instances.count > 0) {
        return SELKIE_MACHINE_MAINTENANCE;
    }
    return member->maintenance;
}

static bool is_drained(const struct catalog *catalog, const struct catalog_member *program, bool was_drained) {
    const struct catalog_members machine = index_find_ip(catalog, &program->address);
    const struct catalog_member *agent = NULL;
    for (size_t i = 0; i < machine.count; i++) {
        const struct catalog_member *other = machine.items[i];
        /* The index still has the previous state of the program, which may be that of an agent at the same port. */
        const bool is_other = !selkie_inet_same_address(&other->address, &program->address);
        if (!other->is_agent || other->is_failed != program->is_failed || !is_other) {
            continue;
        }
        if (agent != NULL) {
            return false;
        }
        agent = other;
    }
    return agent != NULL ? agent->maintenance != NULL : was_drained;
}

void machine_drain_update(const struct catalog *catalog, const struct catalog_member *before,
                          const struct selkie_node_member *data, struct catalog_member *next) {
    if (next->is_self) {
        next->is_agent = true;
    } else if (data != NULL && data->name[0] != '\0') {
        /* Agents have names. A member that has restarted keeps its role until its new data arrives. */
        next->is_agent = catalog_find_row(catalog, &data->address).kind == SELKIE_KIND_AGENT;
    }
    const bool has_restarted = selkie_inet_generation(&before->address) != selkie_inet_generation(&next->address);
    next->is_machine_drained =
        !next->is_agent && is_drained(catalog, next, before->is_machine_drained && !has_restarted);
}

static bool has_same_effect(const struct catalog_member *before, const struct catalog_member *after) {
    if (after == NULL || !after->is_agent) {
        return !before->is_agent;
    }
    return before->is_agent && before->is_failed == after->is_failed &&
           (before->maintenance != NULL) == (after->maintenance != NULL) &&
           memcmp(before->address.ip, after->address.ip, sizeof after->address.ip) == 0;
}

static void review_programs_at(struct catalog *catalog, const struct selkie_inet *address) {
    const struct catalog_members machine = index_find_ip(catalog, address);
    for (size_t i = 0; i < machine.count; i++) {
        const struct catalog_member *member = machine.items[i];
        if (!member->is_agent &&
            is_drained(catalog, member, member->is_machine_drained) != member->is_machine_drained) {
            set_in_list(&catalog->unmerged, &((struct tracked_member *)member)->unmerged_link, true);
        }
    }
}

void machine_drain_follow(struct catalog *catalog, const struct catalog_member *before,
                          const struct catalog_member *after) {
    if (has_same_effect(before, after)) {
        return;
    }
    if (before->is_agent) {
        review_programs_at(catalog, &before->address);
    }
    if (after != NULL) {
        review_programs_at(catalog, &after->address); /* this agent can move to another IP address */
    }
}
