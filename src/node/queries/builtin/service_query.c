#include "node/queries/builtin/service_query.h"

#include <stdio.h>
#include <string.h>

#include "node/core/state.h"

enum { SHARE = 5 }; /* of the room that one reason can take, as the divisor: so there is room for several */

/* Writes "web: connection refused", with up to `most` bytes of the reason. Returns the size, or 0 if it does not fit.
 * The host may have the reason from a program, so it can have any bytes. */
static size_t put_line(char *line, size_t room, const char *service, const char *reason, size_t most) {
    size_t length = strlen(reason);
    if (length > most) {
        length = most;
        while (length > 0 && (reason[length] & 0xc0) == 0x80) { /* within a character */
            length--;
        }
    }
    size_t size = (size_t)snprintf(line, room, "%s: %.*s\n", service, (int)length, reason);
    if (size >= room) {
        return 0;
    }
    for (size_t i = 0; i + 1 < size; i++) {
        line[i] = line[i] == '\n' ? ' ' : line[i];
    }
    return size;
}

size_t service_query_answer(const selkie_node *node, char *answer, size_t room) {
    struct selkie_cursor members = {0}, services = {0};
    struct selkie_node_member self;
    struct selkie_node_service service;
    size_t size = 0;
    (void)selkie_node_next(node, &members, &self);
    while (node->host.explain_service != NULL && selkie_node_next_service(&self, &services, &service)) {
        const char *reason = service.is_passing ? NULL : node->host.explain_service(node->host.ctx, service.name);
        size += reason != NULL ? put_line(answer + size, room - size, service.name, reason, room / SHARE) : 0;
    }
    return size;
}
