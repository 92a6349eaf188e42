#include "agent/services/conflict.h"

#include <strings.h>

const char *conflict_reason(const struct election_settings *elections, const struct instance_id *client,
                            const struct instance_id *other) {
    if ((client->given[0] != '\0' || other->given[0] != '\0') && instance_id_equal(client, other)) {
        return "both have the same ID";
    }
    if (strcasecmp(client->service, other->service) != 0) {
        return NULL;
    }
    if (instance_id_is_name(other)) {
        return "it would hide the service in the tags";
    }
    if (selkie_inet_port(&other->address) == selkie_inet_port(&client->address)) {
        return "NAME:PORT would no longer select that instance";
    }
    for (size_t i = 0; i < elections->count; i++) {
        if (strcasecmp(elections->items[i].service, client->service) == 0) {
            return "an election needs exactly one instance of the service";
        }
    }
    return NULL;
}

bool conflict_refuse(const struct election_settings *elections, const struct instance_id *client,
                     const struct instance_id *other, struct error *error) {
    char text[INSTANCE_ID_SIZE], other_text[INSTANCE_ID_SIZE];
    return error_set(error, "%s conflicts with this member's %s: %s", instance_id_format(client, text),
                     instance_id_format(other, other_text), conflict_reason(elections, client, other));
}
