#include "node/kv/replays.h"

#include "node/kv/store.h"

/* ---- Horizons (P43.15) ---- */

/* Returns the latest time of an ephemeral tombstone of this identity that we have collected, or NULL. */
static uint64_t *find_member_horizon(const selkie_node *node, const struct selkie_inet *identity) {
    struct member_row *row = rows_find(node, identity);
    return row != NULL && node_same_identity(&row->identity, identity) ? &row->kv_horizon : NULL;
}

static void raise_member_horizon(selkie_node *node, const struct selkie_inet *identity, uint64_t time) {
    uint64_t *horizon = find_member_horizon(node, identity);
    struct selkie_member member;
    if (horizon != NULL && kv_find_active(node, identity, &member)) {
        *horizon = max_u64(*horizon, time);
    }
}

/* A signed ephemeral tombstone raises the horizon of its member. A shared tombstone counts only if it is lasting, which
 * means that a value which it has replaced may still exist elsewhere. */
void kv_replays_note_collected(selkie_node *node, const struct kv_entry *tombstone) {
    const struct kv_signer *signer = kv_entry_signer(tombstone);
    if (tombstone->is_ephemeral) {
        if (signer != NULL && !kv_entry_is_hidden(tombstone)) {
            raise_member_horizon(node, kv_entry_member(tombstone), min_u64(tombstone->time, kv_wall_clock(node)));
        }
        return;
    }
    if (!tombstone->is_lasting) {
        return;
    }

    /* A signer with few rights can write so many deletes that we evict recent tombstones. If those raised the horizon
     * of all keys, we would refuse recent writes to other keys. So for a signed tombstone, that horizon stays at least
     * 30 days in the past, and a later time goes only into the horizon of the key's prefix (P43.15). */
    const uint64_t time = signer != NULL ? kv_tombstones_cap_horizon(node, tombstone->time) : tombstone->time;
    kv_tombstones_raise_horizon(node, time);
    kv_prefix_horizons_prune(node, kv_tombstones_proven_horizon(node));
    if (time < tombstone->time) {
        struct kv_horizon_record horizon = {.time = tombstone->time,
                                            .size = (uint8_t)min_u64(tombstone->key_size, KV_HORIZON_PREFIX_MAX)};
        memcpy(horizon.prefix, tombstone->bytes, horizon.size);
        kv_prefix_horizons_raise(node, &horizon);
    }
}

void kv_replays_allow_return(selkie_node *node, const struct kv_entry *value) {
    uint64_t *horizon = find_member_horizon(node, kv_entry_member(value));
    if (horizon != NULL && value->time <= *horizon) {
        *horizon = value->time - min_u64(value->time, 1);
    }
}

/* Returns true if a time is further in our future than clocks may differ. We allow them to differ by the lifetime of a
 * brief tombstone, an hour. */
static bool is_far_ahead(const selkie_node *node, uint64_t time) {
    return time > kv_wall_clock(node) + node->kv->tombstones.brief_us;
}

/* Returns true if a record with this time may be older than a delete that the horizon stands for. */
static bool is_at_or_before_horizon(const selkie_node *node, uint64_t time, uint64_t horizon) {
    if (time > horizon) {
        return false;
    }
    /* A horizon is far ahead if our clock has stepped back. We cannot tell which time was right, so we keep the
     * horizon, but accept a record whose time is between 30 days before our clock and an hour after it. */
    const bool is_recent = time > kv_tombstones_cap_horizon(node, time) && !is_far_ahead(node, time);
    if (is_recent && is_far_ahead(node, horizon)) {
        return false;
    }
    return true;
}

/* Returns true if the update may be older than a delete of its key whose tombstone is gone. An ephemeral update is
 * checked against the horizon of its member. A shared update is checked against the horizons of its key's prefixes, our
 * horizon for all keys, and the one that neighbours without `store:*` have claimed. */
static bool is_behind_horizon(const selkie_node *node, const struct kv_update *update) {
    const struct kv_tombstones *tombstones = &node->kv->tombstones;
    if (update->is_ephemeral) {
        const uint64_t *horizon = find_member_horizon(node, &update->member);
        return horizon != NULL && *horizon != 0 && is_at_or_before_horizon(node, update->time, *horizon);
    }
    const struct kv_prefix_horizons *prefixes = &node->kv->prefix_horizons;
    for (unsigned i = 0; i < prefixes->count; i++) {
        const struct kv_horizon_record *horizon = &prefixes->all[i];
        if (is_at_or_before_horizon(node, update->time, horizon->time) &&
            kv_horizon_has_key(horizon, update->key, update->key_size)) {
            return true;
        }
    }
    return is_at_or_before_horizon(node, update->time, tombstones->horizon) ||
           is_at_or_before_horizon(node, update->time, tombstones->claimed_horizon);
}

/* ---- Replays (P43.6) ---- */

static uint64_t signed_start(const struct kv_update *update) {
    return update->time + update->signature.age_us;
}

/* Returns the time of a delete, or when a value expires, by its author's clock. */
static uint64_t signed_end(const struct kv_update *update) {
    return signed_start(update) + update->signature.ttl_us;
}

/* Returns how long it is until this wall-clock time, or 0. */
static uint64_t time_until(const selkie_node *node, uint64_t time) {
    return time - min_u64(time, kv_wall_clock(node));
}

/* The signed end, plus the largest clock difference that we allow for. */
static uint64_t latest_end(const selkie_node *node, const struct kv_update *update) {
    return signed_end(update) + node->kv->tombstones.brief_us;
}

bool kv_replays_need_tombstone(const selkie_node *node, const struct kv_entry *tombstone) {
    if (!tombstone->is_signed) {
        return false;
    }
    const struct kv_update update = kv_entry_to_update(node, tombstone);
    return update.signature.ttl_us != 0 && time_until(node, latest_end(node, &update)) > 0;
}

/* Returns true if the update says that a value has expired, but by our clock its signed TTL has not run out. A relay
 * can forge that. */
static bool is_early_expiry(const selkie_node *node, const struct kv_entry *ours, const struct kv_update *update) {
    const bool has_expired = update->is_tombstone && update->signature.ttl_us != 0;
    if (!has_expired || (ours != NULL && kv_entry_has_version(ours, update))) {
        return false;
    }
    if (time_until(node, signed_end(update)) <= KV_CLOCK_SKEW_US) {
        return false;
    }
    /* If the write itself is far in our future, our clock may be the wrong one, and the value may really have expired.
     * We then refuse the update only if it would end a value that we hold. */
    const bool would_end_value = kv_is_synced(node) && ours != NULL && !ours->is_tombstone;
    return would_end_value || !is_far_ahead(node, signed_start(update));
}

/* Returns true if a relayed update may be forged or replayed (P43.6): it ends a value before its signed end, revives a
 * value that has expired, or is not newer than a horizon for its key. */
bool kv_may_be_replay(const selkie_node *node, const struct kv_entry *ours, const struct kv_update *update) {
    const bool has_ttl = update->signature.ttl_us != 0;
    if (is_early_expiry(node, ours, update)) {
        return true;
    }
    if (!kv_is_synced(node)) {
        return false; /* a member that is catching up has to accept old records */
    }
    if (ours != NULL && update->is_tombstone) {
        return false; /* a tombstone revives nothing */
    }
    if (ours != NULL && kv_entry_has_version(ours, update)) {
        /* It would revive a value that has expired here, and whose signed TTL is over by our clock. */
        return ours->is_tombstone && has_ttl && time_until(node, signed_end(update)) <= KV_CLOCK_SKEW_US;
    }
    const bool has_long_expired = has_ttl && !update->is_ephemeral && time_until(node, latest_end(node, update)) == 0;
    return has_long_expired || is_behind_horizon(node, update);
}

/* ---- The time that is left (P43.5) ---- */

void kv_correct_tombstone(const selkie_node *node, struct kv_update *update) {
    const uint64_t lifetime_us = kv_tombstone_lifetime(node, update);
    const uint64_t expected_us = time_until(node, signed_end(update) + lifetime_us);
    update->ttl_us = max_u64(update->ttl_us, expected_us); /* a relay must not shorten the tombstone's life */
    update->ttl_us = min_u64(update->ttl_us, lifetime_us);
}

/* Clamps the remaining TTL of a relayed value, which a relay can forge, to what the signed end and our clock allow. */
void kv_correct_value(const selkie_node *node, const struct kv_entry *ours, struct kv_update *update) {
    const bool has_same_version = ours != NULL && kv_entry_has_version(ours, update);
    if (update->ttl_us == 0 || (has_same_version && !ours->is_tombstone)) {
        return; /* it never expires, or is a copy that keeps the remaining TTL of our entry */
    }

    /* The signed TTL can be any number, but links and files reject a record whose remaining TTL exceeds the limit. */
    const uint64_t longest_us = min_u64(update->signature.ttl_us, SELKIE_KV_TTL_MAX);
    const uint64_t expected_us = min_u64(time_until(node, signed_end(update)), longest_us);
    const uint64_t latest_us = has_same_version ? expected_us : time_until(node, latest_end(node, update));

    /* Lower bound: the value lasts until its signed end by our clock, less a tolerance for the clocks. If it expired
     * earlier, a relay could revive it again and again. A value that was written in our future gets its whole signed
     * TTL. That cannot be too short, so its expiry is not an estimate. */
    const uint64_t skew_us = has_same_version || update->is_estimated ? 0 : KV_CLOCK_SKEW_US;
    update->ttl_us = max_u64(update->ttl_us, expected_us - min_u64(expected_us, skew_us));
    if (expected_us == longest_us) {
        update->is_estimated = false;
    } else if (has_same_version) {
        update->is_estimated = true;
    }
    /* Upper bound: a relay must not extend the value far beyond its signed end. */
    if (kv_is_synced(node) && !update->is_ephemeral && update->ttl_us > latest_us) {
        update->ttl_us = max_u64(latest_us, 1);
        update->is_estimated = true; /* if our clock is wrong, a writer can return the value (P39.6) */
    }
}
