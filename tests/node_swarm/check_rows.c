#include "check_rows.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "inside.h"
#include "process.h"
#include "selkie/private/members.h"
#include "world.h"

static struct selkie_row *find_mirrored(const struct row_mirror *mirror, const struct selkie_inet *address) {
    for (size_t i = 0; i < mirror->count; i++) {
        if (selkie_inet_same_address(&mirror->items[i].identity, address)) {
            return &mirror->items[i];
        }
    }
    return nullptr;
}

static void complain(struct process *process, enum invariant invariant, const struct selkie_row *row,
                     const char *what) {
    char address[SELKIE_INET_TEXT_SIZE];
    violate(process->world, invariant, NO_SUBJECTS, "at %s, the row of %s (standing %d, source %d) %s", process->name,
            selkie_inet_format(&row->identity, address), row->standing, row->source, what);
}

static void on_row_changed(void *context, const struct selkie_row_change *change) {
    struct process *process = context;
    struct row_mirror *mirror = &process->mirror;
    struct selkie_row *row = find_mirrored(mirror, &change->row.identity);
    if (row == nullptr) {
        mirror->items = grow_array(mirror->items, mirror->count, &mirror->capacity, sizeof *row);
        row = &mirror->items[mirror->count++];
        *row = (struct selkie_row){.source = change->former_source};
    }
    if (row->standing != change->former_standing || row->source != change->former_source) {
        complain(process, ROWS_MIRRORED, &change->row, "is reported with the wrong former state");
    }
    *row = change->row.standing != SELKIE_STANDING_NONE ? change->row : mirror->items[--mirror->count];
    if (mirror->next != nullptr) {
        mirror->next(mirror->next_context, change);
    }
}

void mirror_start(struct process *process, selkie_row_cb *next, void *next_context) {
    mirror_free(process);
    process->mirror = (struct row_mirror){.next = next, .next_context = next_context};
    selkie_node_follow_rows(process->node, on_row_changed, process);
}

void mirror_check_call(struct process *process) {
    const struct row_mirror *mirror = &process->mirror;
    count_check(process->world, ROWS_MIRRORED);
    if (inside_row_count(process->node) != mirror->count) {
        violate(process->world, ROWS_MIRRORED, NO_SUBJECTS, "%s has %zu rows, but has reported %zu", process->name,
                inside_row_count(process->node), mirror->count);
    }
    for (size_t i = 0; i < mirror->count; i++) {
        if (!inside_has_row(process->node, &mirror->items[i])) {
            complain(process, ROWS_MIRRORED, &mirror->items[i], "has changed without a report");
        }
    }
}

static const char *describe_fields(const struct selkie_row *row, char text[static 200]) {
    (void)snprintf(
        text, 200,
        "kind %d, listed %d, data %d of %d bytes, name %d, lacks store %d, records %x %x, since %lld, time %llu",
        row->kind, row->is_listed, row->has_data, row->data_size, row->has_name, row->lacks_store, row->record_digest,
        row->record_state, (long long)row->since_us, (unsigned long long)row->forget_after_us);
    return text;
}

static bool is_same_description(const struct selkie_row *a, const struct selkie_row *b) {
    return a->kind == b->kind && a->is_listed == b->is_listed && a->has_data == b->has_data &&
           a->has_name == b->has_name && a->lacks_store == b->lacks_store && a->data_size == b->data_size &&
           a->record_digest == b->record_digest && a->record_state == b->record_state && a->since_us == b->since_us &&
           a->forget_after_us == b->forget_after_us;
}

static bool agrees_with_lists(const selkie_node *node, const struct selkie_row *row) {
    struct selkie_node_member listed;
    struct selkie_member record;
    if (!selkie_node_find(node, &row->identity, &listed)) {
        const bool is_active =
            selkie_find(selkie_node_engine(node), &row->identity, &record) && record.state != SELKIE_DOWN;
        return !row->is_listed && is_active == selkie_standing_is_live(row->standing);
    }
    return row->is_listed && memcmp(&listed.address, &row->identity, sizeof listed.address) == 0 &&
           (listed.status == SELKIE_MEMBER_ALIVE) == (row->standing == SELKIE_STANDING_ALIVE) &&
           (listed.status == SELKIE_MEMBER_SUSPECT) == (row->standing == SELKIE_STANDING_SUSPECT) &&
           (listed.status == SELKIE_MEMBER_LEFT) == selkie_row_is_listed_as_left(row);
}

void mirror_check_process(struct process *process) {
    const selkie_node *node = process->node;
    const selkie *engine = selkie_node_engine(node);
    const bool is_catching_up = inside_has_gaps(node);
    size_t in_engine = 0;
    count_check(process->world, ROWS_TRUE);
    for (size_t i = 0; i < process->mirror.count; i++) {
        const struct selkie_row *mirrored = &process->mirror.items[i];
        if (mirrored->slot != SELKIE_NO_SLOT) {
            in_engine++;
        }
        if (selkie_inet_same_address(&mirrored->identity, selkie_identity(engine))) {
            continue; /* the calls below would describe the node itself */
        }
        const struct selkie_row row = selkie_node_row(node, &mirrored->identity);
        if (!is_same_description(&row, mirrored)) {
            char now[200], reported[200], text[440];
            (void)snprintf(text, sizeof text, "has %s, but was reported with %s", describe_fields(&row, now),
                           describe_fields(mirrored, reported));
            complain(process, ROWS_MIRRORED, &row, text);
        }
        if (!agrees_with_lists(node, &row) && !(is_catching_up && row.slot == SELKIE_NO_SLOT)) {
            complain(process, ROWS_TRUE, &row, "contradicts the member list");
        }
    }
    if (in_engine != selkie_member_count(engine) && !is_catching_up) {
        violate(process->world, ROWS_TRUE, NO_SUBJECTS, "%s has rows for %zu of its %u members", process->name,
                in_engine, selkie_member_count(engine));
    }
}

void mirror_free(struct process *process) {
    free(process->mirror.items);
    process->mirror = (struct row_mirror){};
}
