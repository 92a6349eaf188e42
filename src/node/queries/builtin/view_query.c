#include "node/queries/builtin/view_query.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/core/fnv.h"
#include "node/members/tags.h"

static size_t answer_for_member(const selkie_node *node, const char *text, char *answer, size_t room) {
    struct selkie_inet address;
    size_t size;
    const void *data =
        selkie_inet_parse(&address, text) ? selkie_member_data(selkie_node_engine(node), &address, &size) : NULL;
    return (size_t)(data != NULL ? snprintf(answer, room, "%08" PRIx32, fnv_add(FNV_INIT, data, size))
                                 : snprintf(answer, room, "unknown"));
}

size_t view_query_answer(const selkie_node *node, const struct selkie_node_question *question, char *answer,
                         size_t room) {
    const char *address = question->payload;
    return *address != '\0'
               ? answer_for_member(node, address, answer, room)
               : (size_t)snprintf(answer, room, "%016" PRIx64, selkie_view_digest(selkie_node_engine(node)));
}
