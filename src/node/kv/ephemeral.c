#include "node/kv/ephemeral.h"

#include "node/kv/store.h"

#define KV_HIDDEN_US SELKIE_S(60)

bool kv_find_active(const selkie_node *node, const struct selkie_inet *identity, struct selkie_member *member) {
    return !selkie_inet_same_address(identity, node_self(node)) && selkie_find(node->engine, identity, member) &&
           member->state != SELKIE_DOWN && memcmp(member->identity, identity, sizeof *identity) == 0;
}

void kv_ephemeral_show(selkie_node *node, const struct selkie_inet *identity, bool is_active) {
    struct kv_writer *writer = kv_writer_find(node, kv_ephemeral_writer(identity));
    if (writer == NULL) {
        return;
    }
    kv_entries_set_hidden(node, writer, !is_active);
    kv_backlogs_offer(node, writer);
    if (is_active && writer->has_hidden_delete) {
        writer->has_hidden_delete = false;
        kv_backlogs_check_links(node);
    }
    kv_wake(node);
}

/* Hidden entries were reported as gone when they were hidden, so removing them queues no report. */
void kv_ephemeral_run(selkie_node *node) {
    struct kv_writer *writer;
    while ((writer = kv_writer_oldest(node->kv->writers.hidden)) != NULL && writer->id != node->kv->own.moving &&
           kv_has_come(node, writer->age + KV_HIDDEN_US)) {
        while (writer->entries != NULL) {
            kv_entries_remove(node, kv_entries_after(writer, 0));
        }
        kv_writer_forget(node, writer);
    }
}
