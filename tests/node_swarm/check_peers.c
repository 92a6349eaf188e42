/* Keeps sets of peers as a user would; check_peers.h states the invariants. */
#include "check_peers.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "churn.h"
#include "world.h"

#define NAME_TAG "name"

/* ---- Sets ---- */

static struct peer_entry entry_of(const struct selkie_node_member *member) {
    struct peer_entry entry = {.generation = selkie_inet_generation(&member->address),
                               .data_hash = members_hash_data(member),
                               .address = network_address(&member->address),
                               .has_tags = member->tags[0] != '\0'};
    if (member->name[0] != '\0') {
        entry.name_hash = hash_bytes(1, member->name, strlen(member->name));
    }
    for (const char *tag = member->tags; *tag != '\0'; tag += strlen(tag) + 1) {
        entry.tags_hash = hash_bytes(entry.tags_hash, tag, strlen(tag) + 1);
    }
    return entry;
}

static struct peer_entry *find_entry(struct peer_set *set, uint64_t key) {
    for (unsigned i = 0; i < set->count; i++) {
        if (set->entries[i].key == key) {
            return &set->entries[i];
        }
    }
    return NULL;
}

static void delete_entry(struct peer_set *set, uint64_t key) {
    struct peer_entry *entry = find_entry(set, key);
    if (entry != NULL) {
        *entry = set->entries[--set->count];
    }
}

static void store_entry(struct peer_set *set, uint64_t key, struct peer_entry entry) {
    delete_entry(set, key);
    entry.key = key;
    set->entries[set->count++] = entry;
}

/* The recipe that goes by the kind of a change ignores SERVICES. */
static bool has_entry(struct peer_set *set, uint64_t key, const struct peer_entry *wanted, enum recipe recipe) {
    const struct peer_entry *entry = find_entry(set, key);
    if (entry == NULL || entry->address != wanted->address || entry->generation != wanted->generation) {
        return false;
    }
    if (recipe == RECIPE_KIND) {
        return entry->name_hash == wanted->name_hash && entry->tags_hash == wanted->tags_hash;
    }
    return entry->data_hash == wanted->data_hash;
}

/* ---- Tags ---- */

int peers_set_tag_pair(selkie_node *node, uint32_t value) {
    char changes[32];
    snprintf(changes, sizeof changes, "x=%" PRIu32 "%cy=%" PRIu32 "%c", value, '\0', value, '\0');
    return selkie_node_set_tags(node, changes);
}

static void check_tag_pair(struct process *process, const struct selkie_node_member *member) {
    const char *x = selkie_node_tag(member, "x");
    const char *y = selkie_node_tag(member, "y");
    if (x == NULL && y == NULL) {
        return;
    }
    count_check(process->world, PEERS_WHOLE_TAGS);
    if (x == NULL || y == NULL || strcmp(x, y) != 0) {
        violate(process->world, PEERS_WHOLE_TAGS, NO_SUBJECTS, "%s sees half of a change of %s", process->name,
                member->name);
    }
}

int peers_tag_name(const struct process *process) {
    char name[NAME_SIZE];
    return selkie_node_set_tag(process->node, NAME_TAG, operator_member_name(process->machine, name));
}

/* Only churn can mix up names. In the other runs, all tags can be removed, but the first service stays. */
static bool has_first_labels(const struct world *world, const struct selkie_node_member *member) {
    if (world->plan->has_churn) {
        const char *name = selkie_node_tag(member, NAME_TAG);
        return name != NULL && strcmp(name, member->name) == 0;
    }
    struct selkie_node_instance instance;
    return selkie_node_next_instance(member, &(struct selkie_cursor){0}, &instance);
}

static void check_name_with_tags(struct process *process, enum selkie_node_change change,
                                 const struct selkie_node_member *member) {
    struct world *world = process->world;
    const unsigned address = network_address(&member->address);
    if (guest != NULL || intruder_at(world, address) != NULL || intruder_of_member(world, member) != NULL) {
        return; /* these have other labels */
    }
    count_check(world, PEERS_NAME_WITH_TAGS);
    if (member->name[0] != '\0' && !has_first_labels(world, member)) {
        violate(world, PEERS_NAME_WITH_TAGS, NO_SUBJECTS, "%s is told \"%s\" of %s without its tags", process->name,
                selkie_node_change_name(change), member->name);
    }
    const struct peer_entry *peer = find_entry(&process->peers.by_address[RECIPE_KIND], address);
    const bool had_name = peer != NULL && peer->name_hash != 0;
    if (member->name[0] == '\0' && had_name && !process->machine->plan->wants_moves) {
        violate(world, PEERS_NAME_WITH_TAGS, NO_SUBJECTS, "%s is told \"%s\" of %s without its name", process->name,
                selkie_node_change_name(change), network_name(world, address));
    }
}

/* ---- Changes ---- */

static void follow_recipe(struct peer_set *set, uint64_t key, enum recipe recipe, enum selkie_node_change change,
                          const struct selkie_node_member *member) {
    bool stores = members_is_live(member->status);
    bool deletes = !stores;
    if (recipe == RECIPE_KIND) {
        stores = change == SELKIE_NODE_JOINED || change == SELKIE_NODE_RESTARTED || change == SELKIE_NODE_UPDATED;
        deletes = change == SELKIE_NODE_LEFT || change == SELKIE_NODE_FAILED;
    }
    if (stores) {
        store_entry(set, key, entry_of(member));
    } else if (deletes) {
        delete_entry(set, key);
    }
}

static void mark_former_name(struct process *process, struct peer_set *by_name, const struct peer_entry *peer) {
    for (struct peer_entry *entry = by_name->entries; entry < by_name->entries + by_name->count; entry++) {
        if (entry->address == peer->address && entry->name_hash != peer->name_hash) {
            entry->is_former_name = true;
            count_situation(process->world, PEER_RENAMED);
        }
    }
}

static void count_situations(struct process *process, enum selkie_node_change change, const struct peer_entry *member) {
    struct world *world = process->world;
    if (change == SELKIE_NODE_RESTARTED && !member->has_tags) {
        count_situation(world, PEER_WITHOUT_DATA);
    }
    const struct peer_entry *holder = find_entry(&process->peers.by_name[RECIPE_KIND], member->name_hash);
    if (holder == NULL || holder->address == member->address) {
        return;
    }
    if (change == SELKIE_NODE_LEFT) {
        count_situation(world, NAME_OUTLIVES_LEFT);
    } else if (change == SELKIE_NODE_FAILED) {
        count_situation(world, NAME_OUTLIVES_FAILED);
    } else if (change == SELKIE_NODE_FORGOTTEN && world->now_us > CHURN_DAY_US) {
        count_situation(world, NAME_FORGOTTEN_NEXT_DAY);
    }
}

/* Such a JOINED can have the tags of the member that failed at this address (P31.46). For a host that wants moves, so can
 * RESTARTED, if there was no memory to report that failure. */
static void note_missing_data(struct process *process, enum selkie_node_change change,
                              const struct selkie_node_member *member) {
    size_t size;
    const uint64_t address = bit(network_address(&member->address));
    if (selkie_member_data(selkie_node_engine(process->node), &member->address, &size) != NULL) {
        process->peers.joined_without_data &= ~address;
    } else if (change == SELKIE_NODE_JOINED ||
               (change == SELKIE_NODE_RESTARTED && process->machine->plan->wants_moves)) {
        process->peers.joined_without_data |= address;
    }
}

void peers_on_change(struct process *process, enum selkie_node_change change, const struct selkie_node_member *member) {
    struct peer_view *view = &process->peers;
    const struct peer_entry entry = entry_of(member);
    check_tag_pair(process, member);
    check_name_with_tags(process, change, member);
    count_situations(process, change, &entry);
    note_missing_data(process, change, member);
    view->changed_since_list |= bit(entry.address);
    for (enum recipe recipe = 0; recipe < RECIPE_COUNT; recipe++) {
        if (change == SELKIE_NODE_MOVED) {
            delete_entry(&view->by_address[recipe], network_address(&member->former));
        } else if (!member->is_self) {
            follow_recipe(&view->by_address[recipe], entry.address, recipe, change, member);
        }
        if (process->machine->plan->wants_moves || entry.name_hash == 0) {
            continue;
        }
        if (change == SELKIE_NODE_RESTARTED || change == SELKIE_NODE_UPDATED) {
            mark_former_name(process, &view->by_name[recipe], &entry);
        }
        follow_recipe(&view->by_name[recipe], entry.name_hash, recipe, change, member);
    }
}

/* ---- The list ---- */

static void check_listed_peer(struct process *process, const struct selkie_node_member *peer) {
    struct world *world = process->world;
    const struct peer_entry entry = entry_of(peer);
    if (entry.name_hash == 0 || peer->status != process->members.reported[entry.address].status) {
        violate(world, PEERS_LISTED, NO_SUBJECTS, "%s lists %s without its name or status", process->name,
                network_name(world, entry.address));
    }
    for (enum recipe recipe = 0; recipe < RECIPE_COUNT; recipe++) {
        if (!has_entry(&process->peers.by_address[recipe], entry.address, &entry, recipe)) {
            violate(world, PEERS_LISTED, NO_SUBJECTS, "the list of %s differs from its set in %s", process->name,
                    network_name(world, entry.address));
        }
    }
}

/* A program may read the list only when it gets a change. */
static void check_list_follows_changes(struct process *process, uint64_t listed) {
    struct peer_view *view = &process->peers;
    const uint64_t unreported = (listed ^ view->listed) & ~view->changed_since_list;
    if (unreported != 0 && !process->machine->plan->wants_moves) {
        violate(process->world, PEERS_LISTED, NO_SUBJECTS, "the list of %s has changed without a report",
                process->name);
    }
    view->listed = listed;
    view->changed_since_list = 0;
}

static void check_list(struct process *process) {
    struct world *world = process->world;
    struct selkie_node_member peer;
    uint64_t listed = 0;
    count_check(world, PEERS_LISTED);
    for (struct selkie_cursor cursor = {0}; selkie_node_next_peer(process->node, &cursor, &peer);) {
        if (is_numbered(&peer.address)) {
            listed |= bit(network_address(&peer.address));
            check_listed_peer(process, &peer);
        }
    }
    check_list_follows_changes(process, listed);
    for (enum recipe recipe = 0; recipe < RECIPE_COUNT; recipe++) {
        const struct peer_set *set = &process->peers.by_address[recipe];
        for (const struct peer_entry *entry = set->entries; entry < set->entries + set->count; entry++) {
            const bool has_own_tags =
                entry->has_tags && (process->peers.joined_without_data & bit(entry->address)) == 0;
            if (has_own_tags && (listed & bit(entry->address)) == 0) {
                violate(world, PEERS_LISTED, NO_SUBJECTS, "%s has %s in a set, but does not list it", process->name,
                        network_name(world, entry->address));
            }
        }
    }
}

/* ---- Names ---- */

static void check_for_stale_names(struct process *process, enum recipe recipe) {
    const struct peer_set *set = &process->peers.by_name[recipe];
    for (const struct peer_entry *entry = set->entries; entry < set->entries + set->count; entry++) {
        if (!entry->is_former_name && !has_entry(&process->peers.by_address[recipe], entry->address, entry, recipe)) {
            violate(process->world, PEERS_BY_NAME, NO_SUBJECTS, "a set by name of %s has an outdated entry for %s",
                    process->name, network_name(process->world, entry->address));
        }
    }
}

static const struct peer_entry *find_missing_name(struct peer_view *view) {
    for (enum recipe recipe = 0; recipe < RECIPE_COUNT; recipe++) {
        const struct peer_set *set = &view->by_address[recipe];
        for (const struct peer_entry *entry = set->entries; entry < set->entries + set->count; entry++) {
            if (entry->name_hash != 0 && find_entry(&view->by_name[recipe], entry->name_hash) == NULL) {
                return entry;
            }
        }
    }
    return NULL;
}

static void check_for_missing_names(struct process *process) {
    struct world *world = process->world;
    struct peer_view *view = &process->peers;
    const struct peer_entry *missing = find_missing_name(view);
    const uint64_t no_memory_until_us = process->machine->allocations_fail_until_us;
    if (missing == NULL || world->now_us < no_memory_until_us || !process_is_responsive(process)) {
        view->lacks_name_since_us = 0;
        return;
    }
    if (view->lacks_name_since_us == 0) {
        view->lacks_name_since_us = world->now_us;
    }
    if (no_memory_until_us == 0 || world->now_us - view->lacks_name_since_us > CHANGE_DELAY_MAX_US) {
        violate(world, PEERS_BY_NAME, NO_SUBJECTS, "a set by name of %s lacks %s", process->name,
                network_name(world, missing->address));
    }
}

void peers_check_process(struct process *process) {
    check_list(process);
    if (process->machine->plan->wants_moves) {
        return;
    }
    count_check(process->world, PEERS_BY_NAME);
    for (enum recipe recipe = 0; recipe < RECIPE_COUNT; recipe++) {
        check_for_stale_names(process, recipe);
    }
    check_for_missing_names(process);
}

/* ---- The truth ---- */

static void check_has_process(struct process *process, enum recipe recipe, const struct peer_entry *truth) {
    struct world *world = process->world;
    if (!has_entry(&process->peers.by_address[recipe], truth->address, truth, recipe)) {
        report_unsettled(world, PEERS_TRUE, NO_SUBJECTS, "a set by address of %s is wrong about %s", process->name,
                         network_name(world, truth->address));
    }
    struct peer_set *by_name = &process->peers.by_name[recipe];
    if (!process->machine->plan->wants_moves && !has_entry(by_name, truth->name_hash, truth, recipe)) {
        report_unsettled(world, PEERS_TRUE, NO_SUBJECTS, "a set by name of %s is wrong about %s", process->name,
                         network_name(world, truth->address));
    }
}

static void check_all_run(struct process *process, const struct peer_set *set) {
    for (const struct peer_entry *entry = set->entries; entry < set->entries + set->count; entry++) {
        const struct process *other = network_process_at(process->world, entry->address);
        if (!entry->is_former_name && (other == NULL || other == process)) {
            report_unsettled(process->world, PEERS_TRUE, NO_SUBJECTS, "a set of %s has %s, where no peer runs",
                             process->name, network_name(process->world, entry->address));
        }
    }
}

static void check_all_listed(struct process *process) {
    struct selkie_node_member peer;
    unsigned count = 0;
    for (struct selkie_cursor cursor = {0}; selkie_node_next_peer(process->node, &cursor, &peer);) {
        if (is_numbered(&peer.address)) {
            count++;
        }
    }
    if (count != process->peers.by_address[RECIPE_KIND].count) {
        report_unsettled(process->world, PEERS_TRUE, NO_SUBJECTS, "%s does not list all its peers", process->name);
    }
}

void peers_check_settled(struct world *world) {
    count_check(world, PEERS_TRUE);
    FOR_EACH_PROCESS(world, process) {
        struct selkie_node_member self;
        (void)selkie_node_next(process->node, &(struct selkie_cursor){0}, &self);
        const struct peer_entry truth = entry_of(&self);
        check_all_listed(process);
        for (enum recipe recipe = 0; recipe < RECIPE_COUNT; recipe++) {
            check_all_run(process, &process->peers.by_address[recipe]);
            check_all_run(process, &process->peers.by_name[recipe]);
            FOR_EACH_PROCESS(world, other) {
                if (other != process) {
                    check_has_process(other, recipe, &truth);
                }
            }
        }
    }
}
