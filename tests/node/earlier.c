#include "earlier.h"

#include "node/core/state.h"

#include <string.h>

enum { ACCEPTS_ANSWERS = 8, RUNS_NO_JOBS = 64, KNOWS_REQUESTS = 128 };

static void clear_flags(selkie_node *node, int flags) {
    struct tags *own = &node->tags;
    const char *tag = tags_read(own->data, own->size).tags;
    while (*tag != '\0') {
        tag += strlen(tag) + 1;
    }
    own->data[tag + 1 - own->data] &= (char)~flags;
    (void)!selkie_set_data(node->engine, own->data, own->size);
}

void earlier_takes_no_long_answers(selkie_node *node) {
    clear_flags(node, ACCEPTS_ANSWERS | RUNS_NO_JOBS | KNOWS_REQUESTS);
}
