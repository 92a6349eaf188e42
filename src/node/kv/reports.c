#include "node/kv/reports.h"

#include "node/kv/store.h"

static void free_if_unused(selkie_node *node, struct kv_entry *entry) {
    if (entry->is_removed && !entry->is_queued && entry != node->kv->reports.current) {
        node_release(node, entry, kv_entry_allocation(entry->key_size, entry->value_size));
    }
}

void kv_report(selkie_node *node, struct kv_entry *entry) {
    struct kv_reports *reports = &node->kv->reports;
    if (node->host.kv_changed == NULL || entry->is_queued || !(entry->is_reported || kv_entry_is_visible(entry))) {
        return;
    }
    entry->is_queued = true;
    entry->next_report = NULL;
    *(reports->first != NULL ? &reports->last->next_report : &reports->first) = entry;
    reports->last = entry;
}

void kv_report_removal(selkie_node *node, struct kv_entry *entry) {
    entry->is_removed = true;
    kv_report(node, entry);
    free_if_unused(node, entry);
}

uint64_t kv_entry_end(const selkie_node *node, const struct kv_entry *entry) {
    return entry->kind == KV_UNDECIDED ? entry->date - node->kv->clock.date_offset : entry->expires_at;
}

struct selkie_kv_entry kv_entry_describe(const selkie_node *node, const struct kv_entry *entry, uint64_t now) {
    struct selkie_kv_entry described = {.struct_size = sizeof described,
                                        .key = entry->bytes,
                                        .is_ephemeral = kv_is_ephemeral(entry->writer->id),
                                        .member = entry->writer->member,
                                        .time = entry->time,
                                        .writer = entry->writer->id};
    if (kv_entry_is_visible(entry)) {
        const uint64_t end = kv_entry_end(node, entry);
        described.value = kv_entry_value(entry);
        described.value_size = entry->value_size;
        described.ttl_us = end == NEVER ? 0 : end > now ? end - now : 1;
    }
    return described;
}

static struct kv_entry *pop_report(struct kv_reports *reports) {
    struct kv_entry *entry = reports->first;
    if (entry != NULL) {
        reports->first = entry->next_report;
        entry->is_queued = false;
    }
    return entry;
}

bool kv_reports_deliver(selkie_node *node) {
    struct kv_reports *reports = &node->kv->reports;
    struct kv_entry *entry = pop_report(reports);
    if (entry == NULL) {
        return false;
    }
    if (entry->is_reported || kv_entry_is_visible(entry)) {
        const struct selkie_kv_entry described = kv_entry_describe(node, entry, node->now);
        entry->is_reported = described.value != NULL;
        reports->current = entry;
        node->host.kv_changed(node->host.ctx, &described);
        reports->current = NULL;
    }
    free_if_unused(node, entry);
    return true;
}

void kv_reports_free(selkie_node *node) {
    for (struct kv_entry *entry; (entry = pop_report(&node->kv->reports)) != NULL;) {
        free_if_unused(node, entry);
    }
}
