#include "agent/catalog/old_catalog.h"

#include "agent/agent_state.h"
#include "agent/api/join_waits.h"
#include "agent/base/own_member.h"
#include "agent/base/rights.h"
#include "agent/catalog/member_records.h"
#include "agent/catalog/saved_records.h"
#include "base/minmax.h"
#include "cli/memory.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum {
    TICK_MS = 500,        /* for what changes without notice: the state of the store, holds, members marked as left */
    ARRIVAL_MS = 10000,   /* see has_everything_arrived */
    APPEARANCE_MS = 2000, /* how long records may normally lag behind the data of their member */
    RESTORED_MS = 3 * 60000,  /* after starting or joining: by then the node has restored its absent members */
    ISOLATION_MS = 15 * 60000 /* after this, the other members are taken to be really gone */
};

struct cached_member {
    struct catalog_member member;   /* its address comes first, for the tree */
    struct selkie_node_member data; /* a copy, in `buffer` */
    void *buffer;
    struct member_instances merged;
    const struct catalog_instance **listed;
    char ip[SELKIE_INET_TEXT_SIZE], address_text[SELKIE_INET_TEXT_SIZE];
    uint64_t added_ms, failed_ms;
    uint64_t hidden_ms;  /* since when member_is_hidden; 0: it is not */
    uint64_t lacking_ms; /* since when it lacks records */
    bool is_recent;      /* it has failed so recently that its instances can be held */
    bool lacks_records;  /* it is live, and its records do not match its digest */
    bool is_overdue;     /* it has lacked them for APPEARANCE_MS. An ordinary registration must not fail any read */
    bool is_appearing;   /* it is new, and its instances wait for its records */
    bool is_verified;    /* see verify_restored */
    bool is_changed;
    struct list_link link;
};

struct service_catalog {
    void *by_address;    /* struct cached_member */
    struct list members; /* the same */
    struct selkie_inet self;
    bool is_changed;
    struct catalog_view view;
    struct saved_records saved;
    void (*changed)(struct agent *agent);
    uv_timer_t timer;
    bool is_notifying;                        /* the timer fires in the next iteration of the loop */
    const char *obstacle, *notified_obstacle; /* why all of it is unavailable */
    uint64_t notified_version, reviewed_ms;

    size_t live_count, failed_count; /* of the other members */
    size_t incomplete_count;         /* of the members that lack records */
    uint64_t isolated_ms;            /* when the last of the other members failed */
    bool had_joined;
    bool has_met_most; /* see lacks_most_members */
    struct arrival {
        bool is_over, follows_isolation;
        size_t fewest_missing;
        uint64_t largest_store, progress_ms;
    } arrival;
};

/* ---- Members ---- */

static int compare_addresses(const void *a, const void *b) {
    return memcmp(a, b, SELKIE_INET_ADDR_SIZE);
}

static void mark_changed(struct service_catalog *catalog, const struct selkie_inet *address) {
    void *const *node = tfind(address, &catalog->by_address, compare_addresses);
    struct cached_member *cached = node != NULL ? *node : memory_zeroed(1, sizeof *cached);
    if (node == NULL) {
        cached->member.address = *address;
        cached->added_ms = uv_now(catalog->timer.loop);
        list_append(&catalog->members, &cached->link);
        if (tsearch(cached, &catalog->by_address, compare_addresses) == NULL) {
            memory_exhausted();
        }
    }
    cached->is_changed = catalog->is_changed = true;
}

static void remove_cached(struct service_catalog *catalog, struct cached_member *cached) {
    (void)tdelete(cached, &catalog->by_address, compare_addresses);
    list_remove(&catalog->members, &cached->link);
    member_instances_free(&cached->merged);
    free(cached->listed);
    free(cached->buffer);
    free(cached);
}

/* A member that has restarted has no name until its data arrives, and is most likely what it was before. */
static void copy_data(struct cached_member *cached, const struct selkie_node_member *found) {
    if (found->name[0] != '\0' || cached->buffer == NULL || cached->data.name[0] == '\0') {
        const size_t size = selkie_node_copy_member(&cached->data, found, NULL, 0);
        cached->buffer = memory_resize(cached->buffer, size, 1);
        (void)selkie_node_copy_member(&cached->data, found, cached->buffer, size);
    }
    cached->data.status = found->status;
}

/* An instance that gets its first record keeps its plain description until that record arrives. */
static bool was_listed_plain(const struct member_instances *before, const struct catalog_instance *instance) {
    for (size_t i = 0; i < before->count; i++) {
        const struct catalog_instance *old = &before->items[i];
        if (old->member != NULL && !old->has_record && strcmp(old->record.id, instance->record.id) == 0) {
            return true;
        }
    }
    return false;
}

/* Only listed instances have a `member`. */
static void list_instances(struct agent *agent, struct cached_member *cached) {
    struct member_instances before = cached->merged;
    const bool has_data = cached->data.name[0] != '\0' || cached->member.is_failed;
    cached->merged =
        member_instances_merge(&cached->data, has_data ? member_records_find(agent, &cached->member.address) : NULL);
    cached->listed = memory_resize(cached->listed, cached->merged.count + 1, sizeof(void *));
    cached->member.instances = (struct catalog_instances){cached->listed, 0};
    for (size_t i = 0; i < cached->merged.count && !cached->is_appearing; i++) {
        struct catalog_instance *instance = &cached->merged.items[i];
        if (!instance->is_pending || !kv_is_on(&agent->kv) || was_listed_plain(&before, instance)) {
            instance->member = &cached->member;
            cached->listed[cached->member.instances.count++] = instance;
        }
    }
    member_instances_free(&before);
}

static void update_cached(struct agent *agent, struct cached_member *cached, const struct selkie_node_member *found) {
    const bool is_failed = found->status == SELKIE_MEMBER_FAILED && !found->is_self;
    if (is_failed && !cached->member.is_failed) {
        const uint64_t age_us = found->since_us != 0 ? selkie_node_now(agent->member.node) - found->since_us : 0;
        cached->failed_ms = uv_now(&agent->loop) - min_u64(age_us / 1000, uv_now(&agent->loop));
    }
    const bool is_new = cached->member.instances.count == 0 && uv_now(&agent->loop) - cached->added_ms < APPEARANCE_MS;
    copy_data(cached, found);
    selkie_inet_format(&found->address, cached->address_text);
    cached->member =
        (struct catalog_member){.address = found->address,
                                .name = cached->data.name[0] != '\0' ? cached->data.name : cached->address_text,
                                .ip = catalog_format_ip(&found->address, cached->ip),
                                .tags = cached->data.tags,
                                .maintenance = selkie_node_maintenance(&cached->data),
                                .is_self = found->is_self,
                                .is_failed = is_failed};
    cached->lacking_ms = cached->lacks_records ? cached->lacking_ms : uv_now(&agent->loop);
    cached->lacks_records = !is_failed && kv_is_on(&agent->kv) && !member_records_are_complete(agent, &cached->data);
    cached->is_overdue = cached->lacks_records && uv_now(&agent->loop) - cached->lacking_ms >= APPEARANCE_MS;
    cached->is_appearing = is_new && cached->lacks_records && !found->is_self;
    cached->is_changed = false;
    cached->hidden_ms = 0;
    list_instances(agent, cached);
}

static bool find_listed(const struct agent *agent, const struct cached_member *cached,
                        struct selkie_node_member *found) {
    return selkie_node_find(agent->member.node, &cached->member.address, found) && found->status != SELKIE_MEMBER_LEFT;
}

/* Returns true if a member that the node does not list stays as it was, for now. */
static bool keep_hidden(const struct agent *agent, struct cached_member *cached) {
    if (cached->buffer == NULL || !member_is_hidden(agent->member.node, &cached->member.address)) {
        return false;
    }
    cached->hidden_ms = cached->hidden_ms != 0 ? cached->hidden_ms : uv_now(&agent->loop);
    return uv_now(&agent->loop) - cached->hidden_ms < ARRIVAL_MS;
}

static bool is_recent_failure(const struct agent *agent, const struct cached_member *cached) {
    return cached->member.is_failed &&
           uv_now(&agent->loop) - cached->failed_ms < agent->options.dns_settings.keep_failed_us / 1000;
}

/* ---- Holds, as in dns/hosts.h ---- */

static bool is_usable(const struct catalog_instance *instance) {
    return instance->status <= RECORD_WARNING && !instance->record.is_draining && instance->member->maintenance == NULL;
}

/* Every instance of Consul's clients is strict, so `strict` prevents a hold only without an ID of its own. */
static bool forbids_hold(const struct catalog_instance *instance) {
    char text[INSTANCE_ID_SIZE];
    if (!instance->record.is_strict || !instance->has_record) {
        return instance->record.is_strict;
    }
    const struct instance_id id = record_identity(&instance->record);
    return strcmp(instance_id_format_endpoint(&id, text), id.given) == 0;
}

static void hold_service(struct catalog_instances service, bool suspects_partition) {
    bool holds = suspects_partition;
    for (size_t i = 0; i < service.count && holds; i++) {
        const struct catalog_instance *instance = service.items[i];
        holds = !(is_usable(instance) && !instance->member->is_failed) && !forbids_hold(instance);
    }
    for (size_t i = 0; i < service.count; i++) {
        struct catalog_instance *instance = (struct catalog_instance *)service.items[i];
        instance->is_held = holds && is_usable(instance) && ((const struct cached_member *)instance->member)->is_recent;
    }
}

/* ---- The view ---- */

int service_catalog_compare_members(const struct catalog_member *a, const struct catalog_member *b) {
    const int order = strcmp(a->name, b->name);
    return order != 0 ? order : compare_addresses(&a->address, &b->address);
}

int service_catalog_compare_instances(const struct catalog_instance *a, const struct catalog_instance *b) {
    int order = strcasecmp(a->record.service, b->record.service);
    order = order != 0 ? order : service_catalog_compare_members(a->member, b->member);
    return order != 0 ? order : strcmp(a->record.id, b->record.id);
}

static int compare_member_names(const void *a, const void *b) {
    return service_catalog_compare_members(*(const struct catalog_member *const *)a,
                                           *(const struct catalog_member *const *)b);
}

static int compare_listed(const void *a, const void *b) {
    return service_catalog_compare_instances(*(const struct catalog_instance *const *)a,
                                             *(const struct catalog_instance *const *)b);
}

static void sort_view(struct service_catalog *catalog, size_t member_count, size_t instance_count) {
    struct catalog_view *view = &catalog->view;
    const struct catalog_member **members = memory_resize((void *)view->members, member_count + 1, sizeof(void *));
    const struct catalog_instance **instances =
        memory_resize((void *)view->instances.items, instance_count + 1, sizeof(void *));
    *view = (struct catalog_view){.members = members, .instances.items = instances, .version = view->version + 1};
    LIST_EACH (cached, &catalog->members, const struct cached_member, link) {
        members[view->member_count++] = &cached->member;
        memcpy(instances + view->instances.count, cached->listed, cached->member.instances.count * sizeof(void *));
        view->instances.count += cached->member.instances.count;
    }
    qsort(members, member_count, sizeof(void *), compare_member_names);
    qsort(instances, instance_count, sizeof(void *), compare_listed);
}

static void rebuild_view(struct agent *agent, struct service_catalog *catalog) {
    size_t member_count = 0, instance_count = 0, silent_count = 0;
    catalog->live_count = catalog->failed_count = catalog->incomplete_count = 0;
    LIST_EACH (cached, &catalog->members, struct cached_member, link) {
        cached->is_recent = is_recent_failure(agent, cached);
        member_count++;
        instance_count += cached->member.instances.count;
        silent_count += cached->is_recent || cached->data.status == SELKIE_MEMBER_SUSPECT;
        catalog->live_count += !cached->member.is_failed && !cached->member.is_self;
        catalog->incomplete_count += cached->lacks_records;
        if (cached->member.is_failed && (catalog->failed_count++ == 0 || cached->failed_ms > catalog->isolated_ms)) {
            catalog->isolated_ms = cached->failed_ms;
        }
    }
    sort_view(catalog, member_count, instance_count);
    for (size_t i = 0; i < instance_count;) {
        const struct catalog_instances service =
            service_catalog_find(&catalog->view, catalog->view.instances.items[i]->record.service);
        hold_service(service, silent_count >= 2);
        i += service.count;
    }
}

/* Returns the index of the first instance whose service compares as `least` or more. */
static size_t search_service(struct catalog_instances all, const char *service, int least) {
    size_t low = 0, high = all.count;
    while (low < high) {
        const size_t middle = (low + high) / 2;
        if (strcasecmp(all.items[middle]->record.service, service) < least) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct catalog_instances service_catalog_find(const struct catalog_view *view, const char *service) {
    const size_t first = search_service(view->instances, service, 0);
    const size_t count = search_service(view->instances, service, 1) - first;
    return (struct catalog_instances){count > 0 ? view->instances.items + first : NULL, count};
}

const struct catalog_member *service_catalog_find_member(const struct catalog_view *view, const char *name) {
    const struct catalog_member *found = NULL;
    for (size_t i = 0; i < view->member_count && (found == NULL || found->is_failed); i++) {
        found = strcmp(view->members[i]->name, name) == 0 ? view->members[i] : found;
    }
    return found;
}

/* ---- Changes ---- */

/* The node restores the members that had failed before a restart, without a report (P33.9). */
static void follow_restored(const struct agent *agent, struct service_catalog *catalog) {
    struct selkie_node_member member;
    for (struct selkie_cursor cursor = {0}; selkie_node_next(agent->member.node, &cursor, &member);) {
        if (member.status == SELKIE_MEMBER_FAILED &&
            tfind(&member.address, &catalog->by_address, compare_addresses) == NULL) {
            mark_changed(catalog, &member.address);
        }
    }
}

/* The node reports neither that this member has moved, nor that a failed member has been marked as left. */
static void follow_unreported(struct agent *agent, struct service_catalog *catalog) {
    struct selkie_node_member found = own_member(agent->member.node);
    if (!selkie_inet_same_address(&found.address, &catalog->self)) {
        mark_changed(catalog, &catalog->self);
        mark_changed(catalog, &found.address);
        catalog->self = found.address;
    }
    if (uv_now(&agent->loop) - catalog->reviewed_ms < TICK_MS) {
        return;
    }
    catalog->reviewed_ms = uv_now(&agent->loop);
    if (agent->context.remembers_members &&
        uv_now(&agent->loop) - max_u64(agent->context.start_ms, agent->context.joined_ms) < RESTORED_MS) {
        follow_restored(agent, catalog);
    }
    LIST_EACH (cached, &catalog->members, struct cached_member, link) {

        if ((cached->lacks_records && !cached->is_overdue) ||
            ((cached->member.is_failed || cached->hidden_ms != 0) &&
             (!find_listed(agent, cached, &found) || cached->is_recent != is_recent_failure(agent, cached)))) {
            cached->is_changed = catalog->is_changed = true;
        }
    }
}

static void refresh_catalog(struct agent *agent, struct service_catalog *catalog) {
    struct selkie_node_member found;
    follow_unreported(agent, catalog);
    if (!catalog->is_changed) {
        return;
    }
    LIST_EACH_SAFE (cached, &catalog->members, struct cached_member, link) {
        if (cached->is_changed && find_listed(agent, cached, &found)) {
            update_cached(agent, cached, &found);

        } else if (cached->is_changed && !keep_hidden(agent, cached)) {
            remove_cached(catalog, cached);
        }
    }
    rebuild_view(agent, catalog);
    catalog->is_changed = false;
}

/* ---- Availability ---- */

/* With credentials, the node does not list a member before its data has arrived. So this asks the engine. */
static size_t count_members_without_data(const selkie_node *node) {
    struct selkie_member listed;
    struct selkie_node_member member;
    size_t count = 0;
    for (struct selkie_cursor cursor = {0}; selkie_next(selkie_node_engine(node), &cursor, &listed);) {
        const struct selkie_inet *address = listed.identity;
        const bool has_name = selkie_node_find(node, address, &member) && member.name[0] != '\0';
        count += listed.state != SELKIE_DOWN && !has_name && !selkie_node_kv_is_off_at(node, address);
    }
    return count;
}

/* The instances of members that were there before a restart are not known until those members are back. */
static size_t count_absent(const struct agent *agent, uint64_t failed_within_ms) {
    const bool still_waits = uv_now(&agent->loop) - agent->context.joined_ms < ISOLATION_MS;
    return still_waits ? selkie_node_absent_count(agent->member.node, SELKIE_MS(failed_within_ms)) : 0;
}

/* One absent member is never enough, and a later failure does not begin this hold again. */
static bool lacks_most_members(const struct agent *agent, struct service_catalog *catalog) {
    if (!catalog->has_met_most) {
        const size_t absent = count_absent(agent, ISOLATION_MS);
        catalog->has_met_most = absent < 2 || absent <= catalog->live_count;
    }
    return !catalog->has_met_most;
}

/* After a start and after isolation, members, their data and their records arrive one by one. One member must not hold
 * up the catalog, so the wait ends when it makes no progress. */
static bool has_everything_arrived(const struct agent *agent, struct service_catalog *catalog) {
    struct arrival *arrival = &catalog->arrival;
    if (arrival->is_over) {
        return true;
    }
    /* An ordinary restart does not wait for members that had failed before it. */
    const size_t expected_back =
        arrival->follows_isolation ? catalog->failed_count + count_absent(agent, ISOLATION_MS) : count_absent(agent, 0);
    const size_t missing = count_members_without_data(agent->member.node) + catalog->incomplete_count + expected_back;
    if (arrival->fewest_missing == 0 || missing < arrival->fewest_missing) {
        arrival->fewest_missing = missing;
        arrival->progress_ms = uv_now(&agent->loop);
    }
    /* In the first catch-up, records queue behind the user's entries. */
    const struct selkie_kv_status store = kv_status_of(&agent->kv);
    if (!store.is_synced && store.size + store.reserved_size > arrival->largest_store) {
        arrival->largest_store = store.size + store.reserved_size;
        arrival->progress_ms = uv_now(&agent->loop);
    }
    arrival->is_over = missing == 0 || uv_now(&agent->loop) - arrival->progress_ms >= ARRIVAL_MS;
    return arrival->is_over;
}

static const char *find_obstacle(struct agent *agent, struct service_catalog *catalog) {
    if (catalog->had_joined != agent->context.has_joined) {
        catalog->had_joined = agent->context.has_joined;
        catalog->arrival = (struct arrival){0};
    }
    if (own_is_revoked(agent->member.node)) {
        return REVOKED_TEXT;
    }
    if (!join_is_complete(agent)) {
        return "the agent has not joined its cluster yet";
    }
    if (catalog->failed_count >= 2 && catalog->live_count == 0 &&
        uv_now(&agent->loop) - catalog->isolated_ms < ISOLATION_MS) {
        catalog->arrival = (struct arrival){.follows_isolation = true};
        return "all other members have failed, so this agent is probably cut off from its cluster";
    }
    if (lacks_most_members(agent, catalog)) {
        catalog->arrival = (struct arrival){.follows_isolation = true};
        return "half or more of the members from before this agent's restart are missing: if they are gone, run "
               "`selkie force-leave` once `selkie members` lists them as failed";
    }
    if (!has_everything_arrived(agent, catalog)) {
        return "the instances of some members have not arrived yet";
    }
    if (!saved_records_restore(agent, &catalog->saved)) {
        return "members that may have had instances before this agent's restart are missing: it lists them as failed "
               "about 30 seconds after it has joined";
    }
    return NULL;
}

static bool announces_service(const struct cached_member *cached, const char *service) {
    for (size_t i = 0; i < cached->merged.count; i++) {
        if (strcasecmp(cached->merged.items[i].record.service, service) == 0) {
            return true;
        }
    }
    return false;
}

/* One sick member must not refuse the lists of all others. If most seem sick, the fault is probably this agent's, and
 * a service without known instances may have some that are only records. */
static const char *explain_missing_records(const struct agent *agent, const char *service) {
    const struct service_catalog *catalog = agent->old_catalog;
    size_t announcing = 0, missing = 0;
    if (catalog->incomplete_count == 0 ||
        (service != NULL && service_catalog_find(&catalog->view, service).count > 0)) {
        return NULL;
    }
    LIST_EACH (cached, &catalog->members, const struct cached_member, link) {
        if (service != NULL && cached->is_overdue && announces_service(cached, service)) {
            return "this service has instances, but their records have not arrived";
        }
        if (!cached->member.is_self && !cached->member.is_failed && selkie_node_record_digest(&cached->data) != 0) {
            announcing++;
            missing += cached->is_overdue && member_records_find(agent, &cached->member.address) == NULL;
        }
    }
    return missing >= 2 && 2 * missing > announcing
               ? "this agent lacks the instance records of most members: see `selkie info`"
               : NULL;
}

/* ---- Life cycle ---- */

/* After a change, the reader decides when the catalog is brought up to date. */
static void on_catalog_tick(uv_timer_t *timer) {
    struct agent *agent = timer->data;
    struct service_catalog *catalog = agent->old_catalog;
    bool is_due = catalog->is_notifying;
    catalog->is_notifying = false;
    if (!is_due) {
        (void)service_catalog_unavailable(agent, NULL);
        is_due = catalog->obstacle != catalog->notified_obstacle || catalog->view.version != catalog->notified_version;
        catalog->notified_version = catalog->view.version;
    }
    catalog->notified_obstacle = catalog->obstacle;
    if (is_due && catalog->changed != NULL) {
        catalog->changed(agent);
    }
}

void service_catalog_follow(struct agent *agent, const struct selkie_inet *address) {
    struct service_catalog *catalog = agent->old_catalog;
    if (catalog != NULL) {
        mark_changed(catalog, address);
        catalog->is_notifying = true;
        (void)uv_timer_start(&catalog->timer, on_catalog_tick, 0, TICK_MS);
    }
}

/* Returns NULL once the agent has left. */
static struct service_catalog *start_catalog(struct agent *agent) {
    struct selkie_node_member member;
    if (agent->old_catalog == NULL && !agent->context.has_left) {
        agent->old_catalog = memory_zeroed(1, sizeof *agent->old_catalog);
        (void)uv_timer_init(&agent->loop, &agent->old_catalog->timer);
        uv_unref((uv_handle_t *)&agent->old_catalog->timer);
        agent->old_catalog->timer.data = agent;
        member_records_subscribe(agent, READER_CATALOG, service_catalog_follow);
        for (struct selkie_cursor cursor = {0}; selkie_node_next(agent->member.node, &cursor, &member);) {
            service_catalog_follow(agent, &member.address);
        }
    }
    return agent->old_catalog;
}

const struct catalog_view *service_catalog_read(struct agent *agent) {
    static const struct catalog_view empty;
    struct service_catalog *catalog = start_catalog(agent);
    if (catalog == NULL) {
        return &empty;
    }
    refresh_catalog(agent, catalog);
    return &catalog->view;
}

const char *service_catalog_unavailable(struct agent *agent, const char *service) {
    if (agent->context.is_leaving || agent->context.has_left) {
        return "the agent is leaving";
    }
    (void)service_catalog_read(agent);
    agent->old_catalog->obstacle = find_obstacle(agent, agent->old_catalog);
    (void)service_catalog_read(agent);
    return agent->old_catalog->obstacle != NULL ? agent->old_catalog->obstacle
                                                : explain_missing_records(agent, service);
}

void service_catalog_watch(struct agent *agent, void (*changed)(struct agent *agent)) {
    struct service_catalog *catalog = changed != NULL ? start_catalog(agent) : agent->old_catalog;
    if (catalog != NULL) {
        catalog->changed = changed;
    }
}

static void free_catalog(uv_handle_t *timer) {
    struct service_catalog *catalog = CONTAINER_OF((uv_timer_t *)timer, struct service_catalog, timer);
    LIST_EACH_SAFE (cached, &catalog->members, struct cached_member, link) {
        remove_cached(catalog, cached);
    }
    free((void *)catalog->view.members);
    free((void *)catalog->view.instances.items);
    free(catalog);
}

void service_catalog_stop(struct agent *agent) {
    if (agent->old_catalog != NULL) {
        json_decref(agent->old_catalog->saved.members);
        uv_close((uv_handle_t *)&agent->old_catalog->timer, free_catalog);
        agent->old_catalog = NULL;
    }
    member_records_stop(agent);
}
