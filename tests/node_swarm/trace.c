/* Hashes the lines of the trace, and prints those that pass the filter. */
#include "trace.h"

#include <stdarg.h>
#include <stdio.h>

#include "world.h"

double seconds(uint64_t time_us) {
    return (double)time_us / 1e6;
}

static bool passes(const struct trace_filter *filter, uint64_t now_us, enum topic topic, uint32_t subject) {
    const struct subjects *wanted = &filter->subjects;
    return (filter->topics & topic) != 0 && now_us <= filter->until_us &&
           (subject == 0 || wanted->first == 0 || subject == wanted->first || subject == wanted->second);
}

/* Returns true if the line is to be printed, and has then printed its beginning. */
static bool begin_line(struct world *world, enum topic topic, const struct process *process, uint32_t subject) {
    const uint64_t line[] = {world->now_us, topic, process != NULL ? process->index : NEVER, subject};
    world->trace.hash = hash_bytes(world->trace.hash, line, sizeof line);
    if (!passes(&world->trace.filter, world->now_us, topic, subject)) {
        return false;
    }
    printf("%11.6f %-6s ", seconds(world->now_us), process != NULL ? process->name : "");
    return true;
}

void trace(struct world *world, enum topic topic, const struct process *process, const char *format, ...) {
    if (begin_line(world, topic, process, 0)) {
        va_list arguments;
        va_start(arguments, format);
        vprintf(format, arguments);
        va_end(arguments);
        putchar('\n');
    }
}

void trace_about(struct process *process, enum topic topic, uint32_t subject, const char *format, ...) {
    if (begin_line(process->world, topic, process, subject)) {
        va_list arguments;
        va_start(arguments, format);
        vprintf(format, arguments);
        va_end(arguments);
        putchar('\n');
    }
}
