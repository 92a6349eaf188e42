/* The linker sends the node's calls of kv_may_be_replay here (--wrap in ../CMakeLists.txt). */
#include "refusals.h"

#include <string.h>

#include "node/kv/key_rights.h"
#include "node/kv/store.h"
#include "node_swarm/credentials/switches.h"
#include "node_swarm/wrap.h"

WRAP(bool, kv_may_be_replay, const selkie_node *node, const struct kv_entry *ours, const struct kv_update *update) {
    const bool is_refused = __real_kv_may_be_replay(node, ours, update);
    const bool affects_reads = !update->is_tombstone || (ours != NULL && !ours->is_tombstone);
    if (is_refused && affects_reads && !update->is_ephemeral && !checks_are_off) {
        const struct kv_refusal refusal = {
            .time = update->time, .tag = update->tag, .is_tombstone = update->is_tombstone};
        char key[SELKIE_KV_KEY_MAX + 1];
        kv_workload_on_refusal(node->host.ctx, kv_terminate_key(key, update), refusal);
    }
    return is_refused;
}

bool kv_vouches_for(const selkie_node *node, const char *key, const struct kv_refusal *refusal) {
    const struct kv_entry *entry = kv_entries_find(node, &(struct kv_name){key, strlen(key), NULL});
    return entry != NULL && entry->time == refusal->time && entry->tag == refusal->tag &&
           entry->is_tombstone == refusal->is_tombstone && !entry->is_relayed && !kv_entry_is_orphan(node, entry);
}
