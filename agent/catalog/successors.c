/* Finds the instances that must not be kept in a gossip cut, because another instance has taken over from them.
 *
 * Consul's format has no `strict`, so any instance in that format may be the primary of a database. While its member is
 * suspect or failed, such an instance is replaceable. It is replaced when another member's instance of its service
 * begins to pass, or changes while it passes. It stays replaced until its member is alive again, whatever becomes of
 * that successor. Tags decide nothing, because a successor can differ in those of its zone, machine or version. The
 * price is that one recovery of a replica removes a living primary for the rest of a cut.
 *
 * The agent misses a successor that passes before the agent suspects the former primary.
 *
 * After a restart, the agent can see the successor before it restores the failed member. So until then, it notes which
 * services have passed. Replacements are not saved, so a restart forgets them if no instance passes in that time. */
#include "agent/catalog/state.h"

static bool is_restoring(const struct catalog *catalog) {
    return catalog->saved.members != NULL;
}

/* ---- Replaceable instances ---- */

static int order_by_pointer(const void *a, const void *b) {
    return ((uintptr_t)a > (uintptr_t)b) - ((uintptr_t)a < (uintptr_t)b);
}

bool successors_is_replaced(const struct catalog_instance *instance) {
    return instance->source != NULL && instance->source->is_replaced;
}

/* Only a record says that `strict` is implied, so such an instance has a source. */
static bool is_replaceable(const struct catalog_instance *instance) {
    const bool is_silent = instance->member->is_suspect || instance->member->is_failed;
    return is_silent && instance->record.is_strict_implied && instance->health == INSTANCE_PASSING;
}

static void add_replaceable(const struct catalog *catalog, struct tracked_service *tracked,
                            const struct catalog_instance *instance, const struct catalog_instance *previous) {
    struct known_record *known = instance->source;
    if (previous != NULL) {
        known->is_replaced = successors_is_replaced(previous);
    } else if (instance->member->is_failed) {
        known->is_replaced = json_flag_of(catalog->saved.passed_services, tracked->name);
    }
    if (!known->is_replaced) {
        sorted_insert(&tracked->replaceable, order_by_pointer, instance, instance);
    }
}

void successors_remove_instance(struct tracked_service *tracked, const struct catalog_instance *instance) {
    if (is_replaceable(instance) && !successors_is_replaced(instance)) {
        sorted_remove(&tracked->replaceable, order_by_pointer, instance, instance);
    }
}

/* ---- Successors ---- */

/* Some readers do not show an instance whose record is missing. */
static bool is_passing(const struct catalog_instance *instance) {
    return instance != NULL && instance->health == INSTANCE_PASSING && !instance->is_incomplete;
}

/* A promotion can also change the tags of an instance that passes all along. A member that returns with the same
 * instance takes over nothing: after a cut, the first to return would otherwise replace all others. */
static bool may_have_taken_over(const struct catalog *catalog, const struct catalog_instance *instance,
                                const struct catalog_instance *previous) {
    if (!is_passing(instance) || instance->member->is_failed) {
        return false;
    }
    if (previous == NULL && instance->member->is_suspect && is_restoring(catalog)) {
        return false; /* it is new only to this agent, and is probably behind the same cut */
    }
    return !is_passing(previous) || previous->digest != instance->digest;
}

/* The service needs no new version for this, because the change of the successor gives it one. */
static void mark_replaced(struct sorted *replaceable, const struct catalog_instance *successor) {
    size_t remaining = 0;
    for (size_t i = 0; i < replaceable->count; i++) {
        struct catalog_instance *other = replaceable->items[i];
        if (other->member != successor->member) {
            other->source->is_replaced = true;
        } else {
            replaceable->items[remaining++] = other;
        }
    }
    replaceable->count = remaining;
}

void successors_add_instance(struct catalog *catalog, struct tracked_service *tracked,
                             const struct catalog_instance *instance, const struct catalog_instance *previous) {
    if (is_replaceable(instance)) {
        add_replaceable(catalog, tracked, instance, previous);
    } else if (instance->source != NULL) {
        instance->source->is_replaced = false;
    }
    if (!may_have_taken_over(catalog, instance, previous)) {
        return;
    }
    mark_replaced(&tracked->replaceable, instance);
    if (is_restoring(catalog)) {
        json_put(catalog->saved.passed_services, tracked->name, json_true());
    }
}
