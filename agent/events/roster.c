#include "agent/events/roster.h"

#include "agent/base/text_list.h"
#include "agent/events/describe.h"
#include "agent/instances/instance.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

/* A roster, and the callback for its changes. */
struct change_context {
    struct roster *roster;
    roster_deliver_cb *deliver;
    void *context;
};

/* ---- The members ---- */

static struct known_member *find(const struct roster *roster, const struct selkie_inet *address, bool is_self) {
    for (size_t i = 0; i < roster->count; i++) {
        struct known_member *known = &roster->members[i];
        if ((is_self && known->is_self) || selkie_inet_same_address(&known->address, address)) {
            return known;
        }
    }
    return NULL;
}

static void free_texts(const struct known_member *known) {
    free(known->name);
    free(known->tags);
    free(known->services);
}

static char *copy_services(const struct selkie_node_member *member) {
    size_t size = selkie_node_services_size(member);
    return size > 0 ? memcpy(memory_resize(NULL, size, 1), member->services, size) : NULL;
}

/* Records a member as delivered. Returns the previous record, whose strings the caller frees. */
static struct known_member record_member(struct roster *roster, const struct selkie_node_member *member,
                                         bool has_joined) {
    struct known_member *known = find(roster, &member->address, member->is_self);
    if (known == NULL) {
        roster->members =
            memory_for_one_more(roster->members, roster->count, &roster->capacity, sizeof *roster->members);
        known = &roster->members[roster->count++];
        *known = (struct known_member){.is_self = member->is_self};
    }
    const struct known_member before = *known;
    known->address = member->address;
    known->has_joined = known->has_joined || has_joined;
    known->name = memory_copy(member->name);
    known->tags = tag_text_copy(member->tags);
    known->services = copy_services(member);
    return before;
}

/* Removes the record. The caller frees its strings. */
static struct known_member remove_record(struct roster *roster, struct known_member *known) {
    const struct known_member taken = *known;
    memmove(known, known + 1, (size_t)(roster->members + --roster->count - known) * sizeof *known);
    return taken;
}

void roster_clear(struct roster *roster) {
    for (size_t i = 0; i < roster->count; i++) {
        free_texts(&roster->members[i]);
    }
    free(roster->members);
    *roster = (struct roster){0};
}

struct selkie_node_member roster_describe(const struct known_member *known) {
    return (struct selkie_node_member){.struct_size = sizeof(struct selkie_node_member),
                                       .name = known->name,
                                       .tags = known->tags,
                                       .services = known->services,
                                       .address = known->address,
                                       .status = SELKIE_MEMBER_ALIVE,
                                       .is_self = known->is_self};
}

/* ---- Delivery ---- */

static void deliver(const struct change_context *to, enum selkie_node_change change,
                    const struct selkie_node_member *member) {
    to->deliver(to->context, change, member, NULL);
}

static bool find_instance(const struct selkie_node_member *member, const struct selkie_node_instance *wanted,
                          struct selkie_node_instance *found) {
    struct selkie_cursor cursor = {0};
    while (selkie_node_next_instance(member, &cursor, found)) {
        if (instance_is_same(found, wanted)) {
            return true;
        }
    }
    return false;
}

static bool has_changed(const struct selkie_node_instance *before, const struct selkie_node_instance *after) {
    return strcmp(instance_shown_state(before), instance_shown_state(after)) != 0 || before->weight != after->weight ||
           before->is_strict != after->is_strict || strcmp(before->tags, after->tags) != 0;
}

static const struct selkie_node_member no_services = {.tags = ""};

/* Takes linear time, unlike the search for differences. */
static bool have_same_services(const struct selkie_node_member *before, const struct selkie_node_member *after) {
    struct selkie_cursor before_cursor = {0}, after_cursor = {0};
    struct selkie_node_instance old, new;
    while (selkie_node_next_instance(before, &before_cursor, &old)) {
        if (!selkie_node_next_instance(after, &after_cursor, &new) || !instance_is_same(&old, &new) ||
            has_changed(&old, &new)) {
            return false;
        }
    }
    return !selkie_node_next_instance(after, &after_cursor, &new);
}

/* Delivers the differences between two lists of instances of `member`. Removals come first: when a port changes, a
 * consumer that keys by the name of the service must end up with the new instance. */
static void compare_services(const struct change_context *to, const struct selkie_node_member *before,
                             const struct selkie_node_member *after, const struct selkie_node_member *member) {
    struct service_change change = {.is_gone = true};
    struct selkie_node_instance other;
    struct selkie_cursor cursor = {0};
    if (have_same_services(before, after)) {
        return;
    }
    while (selkie_node_next_instance(before, &cursor, &change.instance)) {
        if (!find_instance(after, &change.instance, &other)) {
            to->deliver(to->context, SELKIE_NODE_SERVICES, member, &change);
        }
    }
    change.is_gone = false;
    cursor = (struct selkie_cursor){0};
    while (selkie_node_next_instance(after, &cursor, &change.instance)) {
        if (!find_instance(before, &change.instance, &other) || has_changed(&other, &change.instance)) {
            to->deliver(to->context, SELKIE_NODE_SERVICES, member, &change);
        }
    }
}

void roster_deliver_services(const struct selkie_node_member *member, roster_deliver_cb *deliver_cb, void *context) {
    const struct change_context to = {.deliver = deliver_cb, .context = context};
    compare_services(&to, &no_services, member, member);
}

/* `known` is the previous record of the member. `is_gone`: the member is gone, and so are its services. */
static void deliver_services(const struct change_context *to, const struct known_member *known,
                             const struct selkie_node_member *member, bool is_gone) {
    const struct selkie_node_member before = known->name != NULL ? roster_describe(known) : no_services;
    compare_services(to, &before, is_gone ? &no_services : member, member);
}

/* Consumers that key by name have just removed this name. If other members have it, deliver the latest of them
 * again. */
static void redeliver_duplicate_name(const struct change_context *to, const char *name) {
    const struct known_member *latest = NULL, *end = to->roster->members + to->roster->count;
    for (const struct known_member *known = to->roster->members; known != end; known++) {
        if (known->has_joined && name[0] != '\0' && strcmp(known->name, name) == 0 &&
            (latest == NULL || selkie_inet_generation(&known->address) > selkie_inet_generation(&latest->address))) {
            latest = known;
        }
    }
    if (latest != NULL) {
        struct selkie_node_member member = roster_describe(latest);
        deliver(to, SELKIE_NODE_MOVED, &member);
        compare_services(to, &no_services, &member, &member);
    }
}

/* The member is gone from its address, although the node does not report that. `change` is FAILED or LEFT. */
static void deliver_gone(const struct change_context *to, enum selkie_node_change change, struct known_member *known) {
    const struct known_member gone = remove_record(to->roster, known);
    struct selkie_node_member member = roster_describe(&gone);
    member.status = change == SELKIE_NODE_FAILED ? SELKIE_MEMBER_FAILED : SELKIE_MEMBER_LEFT;
    deliver(to, change, &member);
    deliver_services(to, &gone, &member, true);
    redeliver_duplicate_name(to, gone.name);
    free_texts(&gone);
}

/* A member that joined before its data arrived has no name yet, so no name contradicts it. */
static bool is_other_member(const struct known_member *known, const struct selkie_node_member *member) {
    return known->name[0] != '\0' && strcmp(known->name, member->name) != 0;
}

/* Another member that was at this address may run elsewhere by now, as when two hosts swap their addresses: that is no
 * failure. */
static void join(const struct change_context *to, enum selkie_node_change change,
                 const struct selkie_node_member *member) {
    struct known_member *before = find(to->roster, &member->address, member->is_self);
    if (before != NULL && before->has_joined && is_other_member(before, member)) {
        deliver_gone(to, SELKIE_NODE_LEFT, before);
    }
    const struct known_member previous = record_member(to->roster, member, true);
    deliver(to, change, member);
    deliver_services(to, &previous, member, false);
    free_texts(&previous);
}

static bool has_same_maintenance(const struct known_member *known, const struct selkie_node_member *member) {
    const struct selkie_node_member described = roster_describe(known);
    const char *before = selkie_node_maintenance(&described), *after = selkie_node_maintenance(member);
    return before == NULL || after == NULL ? before == after : strcmp(before, after) == 0;
}

static void update(const struct change_context *to, const struct selkie_node_member *member) {
    const struct known_member *before = find(to->roster, &member->address, member->is_self);
    if (before == NULL && member->is_self) {
        (void)record_member(to->roster, member, false);
        return;
    }
    if (before == NULL || strcmp(before->name, member->name) != 0) {
        join(to, SELKIE_NODE_JOINED, member);
        return;
    }
    const struct known_member previous = record_member(to->roster, member, false);
    if (!tag_text_equal(previous.tags, member->tags) || !has_same_maintenance(&previous, member)) {
        deliver(to, SELKIE_NODE_UPDATED, member);
    }
    deliver_services(to, &previous, member, false);
    free_texts(&previous);
}

static void end(const struct change_context *to, enum selkie_node_change change,
                const struct selkie_node_member *member) {
    struct known_member *found = find(to->roster, &member->address, false);
    if (found != NULL && is_other_member(found, member)) {
        deliver_gone(to, SELKIE_NODE_LEFT, found);
        found = NULL;
    }
    const struct known_member gone =
        found != NULL ? remove_record(to->roster, found) : (struct known_member){.name = NULL};
    deliver(to, change, member);
    deliver_services(to, &gone, member, true);
    redeliver_duplicate_name(to, member->name);
    free_texts(&gone);
}

/* Nothing is delivered if both changes already were. The member can replace its own previous record. */
static void move(const struct change_context *to, const struct selkie_node_member *member) {
    const struct known_member *live = find(to->roster, &member->address, false);
    if (!member->is_self && live == NULL) {
        join(to, SELKIE_NODE_JOINED, member);
    }
    struct known_member *previous = find(to->roster, &member->former, false);
    if (previous != NULL) {
        deliver_gone(to, SELKIE_NODE_FAILED, previous);
    }
}

/* If the name has not arrived, it is most likely the name of the previous member at this address. */
static struct selkie_node_member with_name(const struct roster *roster, const struct selkie_node_member *member) {
    const struct known_member *before = find(roster, &member->address, member->is_self);
    struct selkie_node_member named = *member;
    if (member->name[0] == '\0' && before != NULL) {
        named.name = before->name;
        named.tags = before->tags;
        named.services = before->services;
    }
    return named;
}

void roster_follow(struct roster *roster, enum selkie_node_change change, const struct selkie_node_member *member,
                   roster_deliver_cb *deliver_cb, void *context) {
    const struct change_context to = {.roster = roster, .deliver = deliver_cb, .context = context};
    const struct selkie_node_member named = with_name(roster, member);
    switch (change) {
    case SELKIE_NODE_JOINED:
    case SELKIE_NODE_RESTARTED:
        join(&to, change, &named);
        break;
    case SELKIE_NODE_UPDATED:
    case SELKIE_NODE_SERVICES:
        update(&to, &named);
        break;
    case SELKIE_NODE_LEFT:
    case SELKIE_NODE_FAILED:
    case SELKIE_NODE_FORGOTTEN:
        end(&to, change, &named);
        break;
    case SELKIE_NODE_MOVED:
        move(&to, &named);
        break;
    default:
        deliver(&to, change, &named);
        break;
    }
}
