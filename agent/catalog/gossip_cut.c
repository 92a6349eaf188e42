/* When gossip is cut, members seem to fail although their services run. So a service keeps the passing instances of
 * members that failed together with others, unless it passes on a member that this agent hears.
 *
 * An agent that is cut off notices it one member at a time. The members that it has not probed yet look alive, and would
 * get all the traffic: that is why a deaf agent hears only itself. */
#include "agent/catalog/state.h"

enum {
    TOGETHER_MS = 30000, /* failures within this time can have one cause */
    DEAF_PERIODS = 3,
    RETURN_MS = 10000 /* the members also return one at a time */
};

bool gossip_cut_note_failure(struct catalog *catalog, const struct catalog_member *member) {
    struct gossip_cut *cut = &catalog->cut;
    if (!selkie_inet_same_address(&cut->failures[0].member, &member->address)) {
        cut->failures[1] = cut->failures[0];
    }
    cut->failures[0].member = member->address;
    cut->failures[0].recent_until_ms = catalog->now_ms + TOGETHER_MS;
    if (catalog->counts.suspect > member->is_suspect || catalog->now_ms < cut->failures[1].recent_until_ms) {
        return true;
    }
    /* The members that are absent since the restart fail all at once, without having been suspect. */
    return find_entry(catalog, &member->address) == NULL && selkie_node_absent_count(catalog->options.node, 0) >= 2;
}

static bool has_own_id(const struct catalog_instance *instance) {
    char text[INSTANCE_ID_SIZE];
    const struct instance_id id = record_identity(&instance->record);
    return instance->has_record && strcmp(instance_id_format_endpoint(&id, text), id.given) != 0;
}

/* Version 0.4 does not mark the `strict` that its Consul API implies, but those instances have IDs. */
void gossip_cut_count(struct service_entry *entry, const struct catalog_instance *instance, int sign) {
    const struct catalog_member *member = instance->member;
    const bool is_passing = instance->health == INSTANCE_PASSING;
    const bool is_strict = instance->record.is_strict && !instance->record.is_strict_implied;
    count_if(&entry->own_count, sign, is_passing && member->is_self);
    count_if(&entry->alive_count, sign, is_passing && !member->is_suspect && !member->is_failed);
    count_if(&entry->doubted_count, sign, is_passing && member->is_doubted);
    count_if(&entry->strict_in_dns_count, sign, is_strict);
    count_if(&entry->strict_count, sign, is_strict && !instance->is_withheld && !has_own_id(instance));
}

void gossip_cut_decide(struct catalog *catalog, struct service_entry *entry) {
    const size_t heard_count = catalog->cut.is_deaf ? entry->own_count : entry->alive_count;
    const bool keeps = entry->doubted_count > 0 && heard_count == 0 && entry->strict_count == 0;
    const bool keeps_in_dns = keeps && entry->strict_in_dns_count == 0;
    if (keeps != entry->service.keeps || keeps_in_dns != entry->service.keeps_in_dns) {
        entry->service.keeps = keeps;
        entry->service.keeps_in_dns = keeps_in_dns;
        entry->service.version = next_version(catalog);
    }
}

void gossip_cut_listen(struct catalog *catalog) {
    struct gossip_cut *cut = &catalog->cut;
    struct selkie_stats stats;
    struct selkie_config config;
    selkie_get_stats(selkie_node_engine(catalog->options.node), &stats);
    selkie_get_config(selkie_node_engine(catalog->options.node), &config);
    const uint64_t answers = stats.probes_acked + stats.probes_forwarded;
    const bool has_nobody_to_probe = catalog->counts.live + catalog->counts.failed == 0;
    if (answers != cut->answers || has_nobody_to_probe) {
        cut->answers = answers;
        cut->answered_ms = catalog->now_ms;
    } else if (catalog->now_ms - cut->answered_ms >= DEAF_PERIODS * config.probe_period_us / 1000) {
        cut->deaf_until_ms = catalog->now_ms + RETURN_MS;
    }
    if (cut->is_deaf != (catalog->now_ms < cut->deaf_until_ms)) {
        cut->is_deaf = !cut->is_deaf;
        for (size_t i = 0; i < catalog->services.count; i++) {
            gossip_cut_decide(catalog, catalog->services.items[i]);
        }
    }
}
