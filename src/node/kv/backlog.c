#include "node/kv/backlog.h"

#include "base/panic.h"
#include "node/kv/store.h"

enum { KV_CELLS_FIRST = 16, KV_QUEUE_FIRST = 16 };

/* ---- Queues ---- */

static void free_range_queue(selkie_node *node, struct kv_queue *queue) {
    node_release(node, queue->ranges, queue->capacity * sizeof *queue->ranges);
    *queue = (struct kv_queue){0};
}

/* The capacity doubles, so the ranges that had wrapped around fit after the others. */
static bool grow_range_queue(selkie_node *node, struct kv_queue *queue) {
    const uint32_t old_capacity = queue->capacity;
    struct kv_range *ranges =
        node_grow_array(node, queue->ranges, &queue->capacity, sizeof *ranges, old_capacity, KV_QUEUE_FIRST);
    if (ranges != NULL) {
        memcpy(ranges + old_capacity, ranges, queue->first * sizeof *ranges);
        queue->ranges = ranges;
    }
    return ranges != NULL;
}

void kv_backlog_enqueue(selkie_node *node, struct kv_backlog *backlog, struct kv_queue *queue, struct kv_range range) {
    if (queue->count < queue->capacity || (queue->count < KV_QUEUE_MAX && grow_range_queue(node, queue))) {
        queue->ranges[(queue->first + queue->count++) % queue->capacity] = range;
    } else {
        backlog->is_broken = true;
    }
    kv_wake(node);
}

struct kv_range *kv_queue_first(const struct kv_queue *queue) {
    return queue->count > 0 ? &queue->ranges[queue->first] : NULL;
}

void kv_queue_pop(struct kv_queue *queue) {
    SELKIE_ASSERT(queue->count > 0);
    queue->first = (queue->first + 1) % queue->capacity;
    queue->count--;
}

/* ---- One backlog ---- */

static bool reserve_cell(selkie_node *node, struct kv_backlog *backlog, uint32_t index) {
    struct kv_cell *cells =
        node_grow_array(node, backlog->cells, &backlog->capacity, sizeof *cells, index, KV_CELLS_FIRST);
    backlog->cells = cells != NULL ? cells : backlog->cells;
    return cells != NULL;
}

bool kv_backlog_init(selkie_node *node, struct kv_backlog *backlog) {
    if (!reserve_cell(node, backlog, node->kv->writers.used)) {
        return false;
    }
    backlog->next = node->kv->backlogs;
    node->kv->backlogs = backlog;
    return true;
}

void kv_backlog_free(selkie_node *node, struct kv_backlog *backlog) {
    struct kv_backlog **at = &node->kv->backlogs;
    while (*at != backlog) {
        at = &(*at)->next;
    }
    *at = backlog->next;
    free_range_queue(node, &backlog->lists);
    free_range_queue(node, &backlog->corrections);
    node_release(node, backlog->cells, backlog->capacity * sizeof *backlog->cells);
}

static bool receives_writer(const struct kv_backlog *backlog, uint64_t writer) {
    return !backlog->is_file || !kv_is_ephemeral(writer);
}

static bool is_delta_due(const struct kv_backlog *backlog, const struct kv_writer *writer) {
    return writer != NULL && !writer->is_hidden && receives_writer(backlog, writer->id) &&
           backlog->cells[writer->index].time < writer->time;
}

static void mark_if_due(selkie_node *node, struct kv_backlog *backlog, const struct kv_writer *writer) {
    if (!is_delta_due(backlog, writer) || backlog->cells[writer->index].is_due) {
        return;
    }
    backlog->cells[writer->index].is_due = true;
    *(backlog->due_count++ > 0 ? &backlog->cells[backlog->last_due].next_due : &backlog->first_due) = writer->index;
    backlog->last_due = writer->index;
    kv_wake(node);
}

void kv_backlog_restart(selkie_node *node, struct kv_backlog *backlog) {
    const struct kv_writers *writers = &node->kv->writers;
    memset(backlog->cells, 0, backlog->capacity * sizeof *backlog->cells);
    free_range_queue(node, &backlog->lists);
    free_range_queue(node, &backlog->corrections);
    backlog->due_count = 0;
    backlog->ignored = (struct kv_range){0};
    backlog->has_missed_delete = backlog->is_broken = false;
    backlog->started_at = node->now;
    for (uint32_t index = 0; index < writers->used; index++) {
        mark_if_due(node, backlog, writers->slots[index].writer);
    }
}

void kv_backlog_set(selkie_node *node, struct kv_backlog *backlog, const struct kv_writer *writer, uint64_t time) {
    backlog->cells[writer->index].time = time;
    mark_if_due(node, backlog, writer);
}

/* Our own writes go first, because we may have their only copy. If we crashed after other deltas that leave out the
 * values which they replaced, those keys would be left without a value. */
struct kv_writer *kv_backlog_first_due(const selkie_node *node, struct kv_backlog *backlog) {
    for (unsigned role = KV_CURRENT; role <= KV_FORMER && backlog->due_count > 1; role++) {
        struct kv_writer *own = kv_writer_find(node, node->kv->own.roles[role].id);
        if (is_delta_due(backlog, own)) {
            return own;
        }
    }
    for (; backlog->due_count > 0; backlog->due_count--) {
        struct kv_writer *writer = node->kv->writers.slots[backlog->first_due].writer;
        if (is_delta_due(backlog, writer)) {
            return writer;
        }
        backlog->cells[backlog->first_due].is_due = false;
        backlog->first_due = backlog->cells[backlog->first_due].next_due;
    }
    backlog->drained_bytes = node->kv->entries.added_bytes;
    return NULL;
}

/* ---- All backlogs ---- */

bool kv_backlogs_reserve(selkie_node *node, uint32_t index) {
    struct kv_backlog *backlog = node->kv->backlogs;
    while (backlog != NULL && reserve_cell(node, backlog, index)) {
        backlog = backlog->next;
    }
    return backlog == NULL;
}

void kv_backlogs_offer(selkie_node *node, const struct kv_writer *writer) {
    for (struct kv_backlog *backlog = node->kv->backlogs; backlog != NULL; backlog = backlog->next) {
        mark_if_due(node, backlog, writer);
    }
}

static bool lacks_version(const struct kv_backlog *backlog, const struct kv_writer *writer, uint64_t time) {
    return receives_writer(backlog, writer->id) && backlog->cells[writer->index].time < time;
}

bool kv_backlogs_lack(const selkie_node *node, const struct kv_writer *writer, uint64_t time) {
    const struct kv_backlog *backlog = node->kv->backlogs;
    while (backlog != NULL && !lacks_version(backlog, writer, time)) {
        backlog = backlog->next;
    }
    return backlog != NULL;
}

/* What was replaced before a backlog started is not in the new file, and the first anti-entropy of a link finds it. */
void kv_backlogs_miss(selkie_node *node, const struct kv_writer *writer, uint64_t time, uint64_t since) {
    for (struct kv_backlog *backlog = node->kv->backlogs; backlog != NULL; backlog = backlog->next) {
        if (lacks_version(backlog, writer, time) && since >= backlog->started_at) {
            backlog->has_missed_delete = true;
            kv_wake(node);
        }
    }
}

void kv_backlogs_check_links(selkie_node *node) {
    for (struct kv_backlog *backlog = node->kv->backlogs; backlog != NULL; backlog = backlog->next) {
        backlog->has_missed_delete = backlog->has_missed_delete || !backlog->is_file;
    }
    kv_wake(node);
}

void kv_backlogs_list(selkie_node *node, const struct kv_backlog *source, struct kv_range range) {
    for (struct kv_backlog *backlog = node->kv->backlogs; backlog != NULL; backlog = backlog->next) {
        if (backlog != source && !backlog->is_broken && receives_writer(backlog, range.writer)) {
            kv_backlog_enqueue(node, backlog, &backlog->lists, range);
        }
    }
}

void kv_backlogs_forget(selkie_node *node, const struct kv_writer *writer) {
    for (struct kv_backlog *backlog = node->kv->backlogs; backlog != NULL; backlog = backlog->next) {
        backlog->cells[writer->index].time = 0;
        backlog->cells[writer->index].is_corrected = false;
        if (kv_is_ephemeral(writer->id) && !backlog->is_file) {
            kv_backlog_enqueue(node, backlog, &backlog->corrections, (struct kv_range){.writer = writer->id});
        }
    }
}

void kv_backlogs_break(selkie_node *node, bool with_file) {
    for (struct kv_backlog *backlog = node->kv->backlogs; backlog != NULL; backlog = backlog->next) {
        backlog->is_broken = backlog->is_broken || with_file || !backlog->is_file;
    }
    kv_wake(node);
}
