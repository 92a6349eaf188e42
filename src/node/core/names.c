/* Names and descriptions of the public enums. */
#include "selkie/node.h"

struct named {
    int value;
    const char *name, *text;
};

static const struct named errors[] = {{SELKIE_NODE_OK, "OK", "no error"},
#define SELKIE_X(name, value, text) {value, #name, text},
                                      SELKIE_NODE_ERRORS(SELKIE_X)
#undef SELKIE_X
};

static const struct named *find_error(int error) {
    static const struct named unknown = {0, "UNKNOWN", "unknown error"};
    for (size_t i = 0; i < sizeof errors / sizeof *errors; i++) {
        if (errors[i].value == error) {
            return &errors[i];
        }
    }
    return &unknown;
}

const char *selkie_node_strerror(int error) {
    return find_error(error)->text;
}

const char *selkie_node_error_name(int error) {
    return find_error(error)->name;
}

const char *selkie_member_status_name(enum selkie_member_status status) {
    static const char *const names[] = {"alive", "suspect", "left", "failed"};
    return status < sizeof names / sizeof *names ? names[status] : "unknown";
}

const char *selkie_service_state_name(enum selkie_service_state state) {
    static const char *const names[] = {"passing", "failing", "draining"};
    return state < sizeof names / sizeof *names ? names[state] : "unknown";
}

const char *selkie_node_change_name(enum selkie_node_change change) {
    static const char *const names[] = {
#define SELKIE_X(name, text) text,
        SELKIE_NODE_CHANGES(SELKIE_X)
#undef SELKIE_X
    };
    return change < SELKIE_NODE_CHANGE_COUNT ? names[change] : "unknown";
}
