#include "agent/dns/selection.h"

#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

enum { LISTINGS_MIN = 16, LIFETIME_MS = 1000 };

/* One allocation, which ends with the text of the key's tag. */
struct selection {
    struct selection_key key;
    struct selection_outcome outcome;
    uint64_t version, expires_ms;
    bool all_fail, has_kept, has_unchecked;
    size_t count;
    struct host hosts[];
};

static bool is_valid(const struct selection *selection, const struct directory *directory, uint64_t now_ms) {
    return selection != NULL && selection->version == directory->version && now_ms < selection->expires_ms;
}

static bool is_same_key(const struct selection_key *a, const struct selection_key *b) {
    return a->type == b->type && a->space == b->space && a->is_client_local == b->is_client_local &&
           memcmp(a->at.ip, b->at.ip, sizeof a->at.ip) == 0 && strcmp(a->tag, b->tag) == 0;
}

bool selection_load(struct host_list *list, const struct directory *directory, const struct directory_entry *entry,
                    const struct selection_key *key, struct selection_outcome *outcome) {
    for (size_t i = 0; entry->selections != NULL && i < ENTRY_SELECTIONS; i++) {
        const struct selection *selection = entry->selections[i];
        if (is_valid(selection, directory, list->now_ms) && is_same_key(&selection->key, key)) {
            memcpy(list->hosts, selection->hosts, selection->count * sizeof *list->hosts);
            hosts_keep(list, selection->count);
            list->all_fail = selection->all_fail;
            list->has_kept = selection->has_kept;
            list->has_unchecked = selection->has_unchecked;
            *outcome = selection->outcome;
            return true;
        }
    }
    return false;
}

/* If all slots are in use, the selection is not stored: a slot becomes free within a second. */
void selection_store(const struct host_list *list, const struct directory *directory, struct directory_entry *entry,
                     const struct selection_key *key, struct selection_outcome outcome) {
    if (entry->count < LISTINGS_MIN) {
        return;
    }
    if (entry->selections == NULL) {
        entry->selections = memory_zeroed(ENTRY_SELECTIONS, sizeof(struct selection *));
    }
    size_t slot = 0;
    while (slot < ENTRY_SELECTIONS && is_valid(entry->selections[slot], directory, list->now_ms)) {
        slot++;
    }
    if (slot == ENTRY_SELECTIONS) {
        return;
    }
    size_t hosts_size = list->count * sizeof *list->hosts, tag_size = strlen(key->tag) + 1;
    free(entry->selections[slot]);
    struct selection *selection = entry->selections[slot] = malloc(sizeof *selection + hosts_size + tag_size);
    if (selection == NULL) {
        return;
    }
    *selection = (struct selection){.key = *key,
                                    .outcome = outcome,
                                    .version = directory->version,
                                    .expires_ms = list->now_ms + LIFETIME_MS,
                                    .all_fail = list->all_fail,
                                    .has_kept = list->has_kept,
                                    .has_unchecked = list->has_unchecked,
                                    .count = list->count};
    memcpy(selection->hosts, list->hosts, hosts_size);
    selection->key.tag = memcpy(selection->hosts + list->count, key->tag, tag_size);
}
