#include "node/kv/space.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/panic.h"
#include "node/kv/store.h"

static struct kv_space *space_of_update(const selkie_node *node, const struct kv_update *update) {
    return &node->kv->entries.spaces[kv_space_of(update)];
}

static struct kv_space *space_of_entry(const selkie_node *node, const struct kv_entry *entry) {
    return &node->kv->entries.spaces[entry->space];
}

/* ---- Accounts (P43.7) ---- */

/* The size of the values that restricted signers with one name have. It goes by name, because a machine can keep its
 * former certificates. An account exists while it has values. */
struct kv_account {
    struct kv_tree by_name; /* comes first, for order_accounts */
    uint64_t size, hidden_size;
    uint64_t next_scan_at; /* for its hidden values */
    char name[CERTIFIED_NAME_MAX + 1];
};

static int order_accounts(const void *name, const struct kv_tree *at) {
    return strcmp(name, ((const struct kv_account *)at)->name);
}

static struct kv_account *find_account(const struct kv_space *space, const char *name) {
    return CONTAINER_OF(kv_tree_find(space->accounts, name, order_accounts), struct kv_account, by_name);
}

/* Returns NULL if the entry counts for no account. */
static const char *account_name_of(const struct kv_entry *entry) {
    const bool counts = entry->is_signed && !entry->is_tombstone && kv_entry_signer(entry)->is_restricted;
    return counts ? kv_entry_signer(entry)->certificate.name : NULL;
}

/* Adds the cost of a restricted signer's value to the account of its name, and creates that account if necessary. */
bool kv_space_charge(selkie_node *node, const struct kv_entry *entry) {
    const char *name = account_name_of(entry);
    if (name == NULL) {
        return true;
    }
    struct kv_space *space = space_of_entry(node, entry);
    struct kv_account *account = find_account(space, name);
    if (account == NULL) {
        account = node_allocate(node, sizeof *account);
        if (account == NULL) {
            return false;
        }
        *account = (struct kv_account){.size = 0};
        SELKIE_ASSERT(strlen(name) < sizeof account->name);
        memcpy(account->name, name, strlen(name));
        kv_tree_insert(&space->accounts, &account->by_name, name, order_accounts);
    }
    account->size += kv_cost(entry->key_size, entry->value_size);
    return true;
}

void kv_space_refund(selkie_node *node, const struct kv_entry *entry) {
    const char *name = account_name_of(entry);
    if (name == NULL) {
        return;
    }
    struct kv_space *space = space_of_entry(node, entry);
    struct kv_account *account = find_account(space, name);
    const uint64_t cost = kv_cost(entry->key_size, entry->value_size);
    SELKIE_ASSERT(account != NULL && account->size >= cost);
    account->size -= cost;
    if (account->size == 0) {
        kv_tree_remove(&space->accounts, &account->by_name, name, order_accounts);
        node_release(node, account, sizeof *account);
    }
}

void kv_space_count(selkie_node *node, const struct kv_entry *entry, uint64_t sign) {
    struct kv_space *space = space_of_entry(node, entry);
    const uint64_t change = sign * kv_cost(entry->key_size, entry->value_size);
    if (entry->is_tombstone) {
        const enum kv_tombstone_kind kind = kv_tombstone_kind_of(entry);
        space->tombstones[kind].size += change;
        if (entry->is_signed) {
            kv_entry_signer(entry)->tombstones[entry->space][kind].size += change;
        }
        return;
    }
    space->size += change;
    const char *name = account_name_of(entry);
    if (name == NULL) {
        return;
    }
    space->restricted_size += change;
    if (kv_entry_is_hidden(entry)) {
        space->restricted_hidden += change;
        find_account(space, name)->hidden_size += change;
    }
    SELKIE_ASSERT(space->restricted_hidden <= space->restricted_size && space->restricted_size <= space->size);
}

static bool is_in_account(const struct kv_entry *entry, const char *name) {
    const char *account_name = entry != NULL ? account_name_of(entry) : NULL;
    return account_name != NULL && strcmp(account_name, name) == 0;
}

bool kv_space_shares_account(const struct kv_entry *entry, const struct kv_update *update) {
    return entry->space == kv_space_of(update) && is_in_account(entry, update->signature.signer->certificate.name);
}

bool kv_space_try_start_scan(selkie_node *node, const struct kv_update *update) {
    struct kv_account *account =
        find_account(space_of_update(node, update), update->signature.signer->certificate.name);
    if (account == NULL || node->now < account->next_scan_at) {
        return false;
    }
    account->next_scan_at = node->now + SELKIE_S(1); /* or a signer could cause a scan with each record */
    return true;
}

/* ---- Limits ---- */

/* P43.7: the part of a limit that signers without `store:*` get. */
static uint64_t restricted_share(uint64_t limit) {
    return limit / 4 * 3;
}

/* P43.7: the part of a limit that such signers get if they have the same certified name. */
static uint64_t name_quota(uint64_t limit) {
    return limit / 4;
}

/* Returns true if `size` stays within `limit` when the update replaces `old`, which may be NULL. An update that does
 * not grow the size always fits. */
static bool fits_size(uint64_t size, const struct kv_entry *old, const struct kv_update *update, uint64_t limit) {
    const uint64_t added = update->is_tombstone ? 0 : kv_cost(update->key_size, update->value_size);
    const uint64_t freed = old == NULL || old->is_tombstone ? 0 : kv_cost(old->key_size, old->value_size);
    return added <= freed || size + (added - freed) <= limit;
}

static bool fits_restricted_share(uint64_t size, const struct kv_entry *old, const struct kv_update *update,
                                  uint64_t limit) {
    const bool frees_share = old != NULL && account_name_of(old) != NULL;
    return fits_size(size, frees_share ? old : NULL, update, restricted_share(limit));
}

/* Returns true if an update of the restricted signer `name` fits into both the share of all restricted signers and the
 * quota of that name. Both are doubled for updates that members receive, so that two full halves of a cluster can merge
 * after a partition. */
static bool fits_twice_the_shares(const selkie_node *node, const char *name, const struct kv_entry *old,
                                  const struct kv_update *update) {
    const struct kv_space *space = space_of_update(node, update);
    const struct kv_account *account = find_account(space, name);
    const uint64_t size_of_name = account != NULL ? account->size : 0;
    const uint64_t limit = 2 * node->kv->limit;
    return fits_restricted_share(space->restricted_size, old, update, limit) &&
           fits_size(size_of_name, is_in_account(old, name) ? old : NULL, update, name_quota(limit));
}

bool kv_space_accepts(const selkie_node *node, const struct kv_entry *old, const struct kv_update *update) {
    const struct kv_signer *signer = update->signature.signer;
    if (!fits_size(space_of_update(node, update)->size, old, update, 2 * node->kv->limit)) {
        return false;
    }
    return signer == NULL || !signer->is_restricted ||
           fits_twice_the_shares(node, signer->certificate.name, old, update);
}

/* ---- Our writes ---- */

static const char *space_name_of(const struct kv_update *update) {
    return kv_space_of(update) == KV_RESERVED_SPACE ? "the reserved space of the store" : "the store";
}

/* Returns true if our write fits into its space, and otherwise puts the reason into `text`. P43.7: restricted signers
 * must not block our writes. So their hidden values do not count against the limit, and neither does what they have
 * beyond their share. */
static bool fits_own_limit(const selkie_node *node, const struct kv_entry *old, const struct kv_update *update,
                           char *text, size_t text_size) {
    const struct kv_space *space = space_of_update(node, update);
    const uint64_t share = restricted_share(node->kv->limit);
    const uint64_t excess = space->restricted_size - min_u64(space->restricted_size, share);
    const uint64_t uncounted = max_u64(excess, min_u64(space->restricted_hidden, share));
    const uint64_t limit = node->kv->limit + min_u64(uncounted, node->kv->limit); /* a loaded file can have more */
    if (fits_size(space->size, old, update, limit)) {
        return true;
    }
    snprintf(text, text_size,
             "%s is full: it has %" PRIu64 " bytes, the entry counts %" PRIu64 ", and the limit is %" PRIu64,
             space_name_of(update), space->size, kv_cost(update->key_size, update->value_size), node->kv->limit);
    return false;
}

/* Returns true if our write fits although we lack `store:*`, and otherwise puts the reason into `text` (P43.7). The
 * first two checks are our quota and the share of all restricted signers. They leave out hidden values, because a
 * restart leaves those of the former process behind for a minute. The last check includes them: other members apply it
 * to our write, and would refuse the write if it failed. */
static bool fits_own_shares(const selkie_node *node, const struct kv_entry *old, const struct kv_update *update,
                            char *text, size_t text_size) {
    const char *name = trust_own(node)->name;
    const struct kv_space *space = space_of_update(node, update);
    const struct kv_account *account = find_account(space, name);
    SELKIE_ASSERT(account == NULL || account->hidden_size <= account->size);
    const uint64_t size_of_name = account != NULL ? account->size - account->hidden_size : 0;
    const uint64_t size_of_all_restricted = space->restricted_size - space->restricted_hidden;
    const uint64_t cost = kv_cost(update->key_size, update->value_size);
    const uint64_t limit = node->kv->limit;
    if (!fits_size(size_of_name, is_in_account(old, name) ? old : NULL, update, name_quota(limit))) {
        snprintf(text, text_size,
                 "%s is full for this member: without store:*, its name gets %" PRIu64 " bytes, has %" PRIu64
                 ", and the entry counts %" PRIu64,
                 space_name_of(update), name_quota(limit), size_of_name, cost);
        return false;
    }
    if (!fits_restricted_share(size_of_all_restricted, old, update, limit)) {
        snprintf(text, text_size,
                 "%s is full for members without store:*: together they get %" PRIu64 " bytes, have %" PRIu64
                 ", and the entry counts %" PRIu64,
                 space_name_of(update), restricted_share(limit), size_of_all_restricted, cost);
        return false;
    }
    if (!fits_twice_the_shares(node, name, old, update)) {
        snprintf(text, text_size, "the entries of stopped members fill this member's part of %s, for up to a minute",
                 space_name_of(update));
        return false;
    }
    return true;
}

bool kv_space_allows_write(const selkie_node *node, const struct kv_entry *old, const struct kv_update *update,
                           char *text, size_t text_size) {
    return fits_own_limit(node, old, update, text, text_size) &&
           (trust_allows(node, RIGHT_STORE, "") || fits_own_shares(node, old, update, text, text_size));
}
