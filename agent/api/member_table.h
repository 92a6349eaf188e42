/* The results of a test or a query, with a row for each member, and their responses.
 *
 * A row becomes JSON only while a response is written: for a large cluster, even freeing the objects of all rows at once
 * would hold the loop for too long. */
#ifndef SELKIE_AGENT_API_MEMBER_TABLE_H
#define SELKIE_AGENT_API_MEMBER_TABLE_H

#include "agent/http/respond.h"
#include "selkie/node.h"

struct member_row {
    struct selkie_inet address;
    char *name;
    enum selkie_member_status status;
    bool answered;
    json_t *result; /* belongs to the row; null at first */
};

struct member_table {
    struct member_row *rows;
    size_t count, capacity;
    json_t *index;            /* an object for the table's user, empty at first */
    const char *result_field; /* for a describer that serves several routes */
    unsigned references;
};

/* Adds a row's further fields to an object that has its `name` and `address`. */
typedef void member_row_describer(const struct member_table *table, const struct member_row *row, json_t *object);

struct member_table *member_table_new(void);

/* The table is freed when its responses are written, too. */
void member_table_release(struct member_table *table);

/* Both return a row that is valid until the next one is added. */
struct member_row *member_table_add(struct member_table *table, const struct selkie_node_member *member);
struct member_row *member_table_add_reply(struct member_table *table, const selkie_node *node,
                                          const struct selkie_node_reply *reply);

/* Responds with the rows as `members`. The table must not change afterwards. */
void member_table_respond(struct member_table *table, struct http_request *request, member_row_describer *describe);

#endif
