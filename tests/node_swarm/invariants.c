/* Records checks and violations in the result of the run. */
#include "invariants.h"

#include <stdarg.h>
#include <stdio.h>

#include "world.h"

static const struct {
    const char *name;
    unsigned topics;
} invariants[] = {
#define X(identifier, name, topics) {name, topics},
    INVARIANTS(X)
#undef X
};

static const char *const situations[] = {
#define X(identifier, name) name,
    SITUATIONS(X)
#undef X
};

const char *invariant_name(enum invariant invariant) {
    return invariants[invariant].name;
}

unsigned invariant_topics(enum invariant invariant) {
    return invariants[invariant].topics | TOPIC_FAULTS;
}

const char *situation_name(enum situation situation) {
    return situations[situation];
}

void count_check(struct world *world, enum invariant invariant) {
    world->result->coverage.checks[invariant]++;
}

void count_situation(struct world *world, enum situation situation) {
    world->result->coverage.situations[situation]++;
}

__attribute__((format(printf, 4, 0))) static void
record(struct world *world, enum invariant invariant, struct subjects subjects, const char *format, va_list arguments) {
    struct violation *violation = &world->result->violations[invariant];
    if (violation->happened) {
        return;
    }
    *violation = (struct violation){.happened = true, .at_us = world->now_us, .subjects = subjects};
    vsnprintf(violation->text, sizeof violation->text, format, arguments);
    trace(world, TOPIC_FAULTS, NULL, "VIOLATION of %s: %s", invariant_name(invariant), violation->text);
}

void violate(struct world *world, enum invariant invariant, struct subjects subjects, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    record(world, invariant, subjects, format, arguments);
    va_end(arguments);
}

void report_unsettled(struct world *world, enum invariant invariant, struct subjects subjects, const char *format,
                      ...) {
    world->is_settled = false;
    if (world->now_us >= world->settle_by_us) {
        va_list arguments;
        va_start(arguments, format);
        record(world, invariant, subjects, format, arguments);
        va_end(arguments);
    }
}
