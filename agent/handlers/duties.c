#include "agent/handlers/duties.h"

#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

bool duties_have(const struct duty *duties, const char *election) {
    while (duties != NULL && strcmp(duties->election, election) != 0) {
        duties = duties->next;
    }
    return duties != NULL;
}

void duties_add(struct duty **duties, const char *election) {
    if (!duties_have(*duties, election)) {
        struct duty *duty = memory_zeroed(1, sizeof *duty);
        snprintf(duty->election, sizeof duty->election, "%s", election);
        duty->next = *duties;
        *duties = duty;
    }
}

void duties_remove(struct duty **duties, const char *election) {
    while (*duties != NULL && strcmp((*duties)->election, election) != 0) {
        duties = &(*duties)->next;
    }
    struct duty *duty = *duties;
    if (duty != NULL) {
        *duties = duty->next;
        free(duty);
    }
}

void duties_free(struct duty *duties) {
    for (struct duty *next; duties != NULL; duties = next) {
        next = duties->next;
        free(duties);
    }
}
