#include "agent/api/member_table.h"

#include "agent/events/describe.h"
#include "cli/memory.h"

#include <stdlib.h>

struct member_table *member_table_new(void) {
    struct member_table *table = memory_zeroed(1, sizeof *table);
    *table = (struct member_table){.index = json_object(), .references = 1};
    return table;
}

void member_table_release(struct member_table *table) {
    if (--table->references > 0) {
        return;
    }
    for (size_t i = 0; i < table->count; i++) {
        free(table->rows[i].name);
        json_decref(table->rows[i].result);
    }
    json_decref(table->index);
    free(table->rows);
    free(table);
}

struct member_row *member_table_add(struct member_table *table, const struct selkie_node_member *member) {
    table->rows = memory_for_one_more(table->rows, table->count, &table->capacity, sizeof *table->rows);
    struct member_row *row = &table->rows[table->count++];
    *row = (struct member_row){
        .address = member->address, .name = memory_copy(member->name), .status = member->status, .result = json_null()};
    return row;
}

struct member_row *member_table_add_reply(struct member_table *table, const selkie_node *node,
                                          const struct selkie_node_reply *reply) {
    struct selkie_node_member member;
    if (!selkie_node_find(node, &reply->member, &member)) {
        member = (struct selkie_node_member){.name = "", .address = reply->member};
    }
    struct member_row *row = member_table_add(table, &member);
    row->answered = reply->kind != SELKIE_REPLY_SILENT;
    return row;
}

/* ---- Responses ---- */

struct row_cursor {
    struct member_table *table;
    member_row_describer *describe;
    size_t next;
};

static bool list_next_row(void *context, json_t *list) {
    struct row_cursor *cursor = context;
    if (cursor->next == cursor->table->count) {
        return false;
    }
    const struct member_row *row = &cursor->table->rows[cursor->next++];
    json_t *object = json_object();
    json_put(object, "name", json_text(row->name));
    json_put(object, "address", describe_address(&row->address));
    cursor->describe(cursor->table, row, object);
    json_append(list, object);
    return true;
}

static void free_row_cursor(void *context) {
    struct row_cursor *cursor = context;
    member_table_release(cursor->table);
    free(cursor);
}

void member_table_respond(struct member_table *table, struct http_request *request, member_row_describer *describe) {
    struct row_cursor *cursor = memory_zeroed(1, sizeof *cursor);
    *cursor = (struct row_cursor){.table = table, .describe = describe};
    table->references++;
    respond_list(request, json_object(), "members", (struct list_source){list_next_row, free_row_cursor, cursor});
}
