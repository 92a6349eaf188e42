#include "agent/handlers/duty.h"

#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct duty *duty_find(const struct list *duties, const char *election) {
    LIST_EACH (duty, duties, struct duty, link) {
        if (strcmp(duty->election, election) == 0) {
            return duty;
        }
    }
    return NULL;
}

struct duty *duty_begin(struct list *duties, const char *election, bool uses_shell) {
    if (duty_find(duties, election) != NULL) {
        return NULL;
    }
    struct duty *duty = memory_zeroed(1, sizeof *duty);
    snprintf(duty->election, sizeof duty->election, "%s", election);
    duty->uses_shell = uses_shell;
    list_prepend(duties, &duty->link);
    return duty;
}

void duty_end(struct list *duties, struct duty *duty) {
    list_remove(duties, &duty->link);
    spare_files_release(&duty->spare);
    free(duty);
}
