/* Compares what an agent keeps with what its node has reported; check_keeping.h states the invariants. */
#include "check_keeping.h"

#include "check_dns.h"
#include "takeovers.h"

bool keeping_has_kept_instance(const struct process *reader, const struct catalog_member *member) {
    for (size_t i = 0; i < member->instances.count; i++) {
        if (catalog_is_kept(reader->guest->catalog, member->instances.items[i])) {
            return true;
        }
    }
    return false;
}

/* Returns true if the first two conditions for kept instances certainly hold. */
static bool needs_failed_members(struct catalog_instances list, enum service service) {
    for (size_t i = 0; i < list.count; i++) {
        const struct catalog_instance *instance = list.items[i];
        const bool is_alive = !instance->member->is_failed && !instance->member->is_suspect;
        const bool is_reached = is_alive && instance->health == INSTANCE_PASSING && !instance->is_incomplete;
        /* Without a store, the agent expects no record. Otherwise only a live member can hide a successor. */
        const bool lacks_record = !instance->has_record && !(instance->is_incomplete && instance->member->is_failed);
        const bool may_be_strict = service == DB || (service == API && lacks_record);
        if (is_reached || may_be_strict) {
            return false;
        }
    }
    return true;
}

static void check_kept(struct process *reader, const struct catalog_member *member, enum service service) {
    struct world *world = reader->world;
    if (silences_judge(reader, &member->address) == NOT_DOUBTFUL) {
        violate(world, ONLY_CUTS_ARE_KEPT, NO_SUBJECTS, "%s keeps %s of %s without a sign of a cut", reader->name,
                service_names[service], member->name);
    }
    if (takeovers_was_seen_replaced(reader, &member->address, service)) {
        violate(world, NO_GUESSED_PRIMARY, NO_SUBJECTS, "%s keeps %s of %s, which was replaced", reader->name,
                service_names[service], member->name);
    }
}

/* For a service that has nothing else to offer, so that the doubt decides. */
static void check_needed(struct process *reader, const struct catalog_member *member, enum service service,
                         bool is_kept) {
    struct world *world = reader->world;
    const enum doubt doubt = silences_judge(reader, &member->address);
    if (doubt == NOT_DOUBTFUL) {
        count_check(world, ONLY_CUTS_ARE_KEPT);
        if (silences_has_third_returned(reader, &member->address)) {
            count(world, SAW_CRASH_AFTER_RETURN);
        }
    }
    if (doubt != DOUBTFUL) {
        return;
    }
    if (takeovers_may_have_replaced(reader, &member->address, service)) {
        count(world, SAW_TAKEOVER);
        return;
    }
    count_check(world, CUTS_ARE_KEPT);
    if (!is_kept) {
        violate(world, CUTS_ARE_KEPT, NO_SUBJECTS, "%s does not keep %s of %s", reader->name, service_names[service],
                member->name);
    }
}

static void check_service(struct process *reader, enum service service) {
    const struct catalog_instances list = instances_of(reader, service);
    const bool is_needed = needs_failed_members(list, service);
    size_t kept_count = 0, failed_count = 0;
    for (size_t i = 0; i < list.count; i++) {
        const struct catalog_instance *instance = list.items[i];
        if (!instance->member->is_failed) {
            continue;
        }
        failed_count++;
        const bool is_kept = catalog_is_kept(reader->guest->catalog, instance);
        if (is_kept) {
            kept_count++;
            check_kept(reader, instance->member, service);
        }
        const bool may_be_strict = service == API && !instance->has_record;
        if (is_kept && may_be_strict) {
            violate(reader->world, STRICT_IS_NEVER_KEPT, NO_SUBJECTS, "%s keeps api of %s without its record",
                    reader->name, instance->member->name);
        }
        if (is_needed && instance->health == INSTANCE_PASSING && !may_be_strict) {
            check_needed(reader, instance->member, service, is_kept);
        }
    }
    /* The other samples follow changes of instances, but this answer also changes with the other members' doubts. */
    if (kept_count == 1 && failed_count > 1) {
        (void)dns_check_name(reader, service, "");
    }
}

void keeping_check_process(struct process *reader) {
    silences_note_answers(reader);
    for (enum service service = 0; service < SERVICE_COUNT; service++) {
        check_service(reader, service);
    }
}
