#include "agent/status/phrases.h"

#include "agent/base/text_copy.h"
#include "base/minmax.h"
#include "cli/utf8.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

struct phrase phrase_truncate(const char *text, int max_length) {
    struct phrase phrase;
    const char *mark = strlen(text) > (size_t)max_length ? "..." : "";
    const int length = utf8_prefix_length(text, max_length - (int)strlen(mark));
    snprintf(phrase.text, sizeof phrase.text, "%.*s%s", length, text, mark);
    return phrase;
}

struct phrase phrase_format(const char *format, ...) {
    char text[sizeof(struct phrase) + UTF8_MOST]; /* with all of the character at the limit */
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    return phrase_truncate(text, sizeof(struct phrase) - 1);
}

struct phrase phrase_count(uint64_t count, const char *noun) {
    return phrase_format("%" PRIu64 " %s%s", count, noun, count == 1 ? "" : "s");
}

struct phrase phrase_duration(uint64_t ms) {
    const uint64_t seconds = (ms + 500) / 1000;
    if (seconds < 100) {
        return phrase_format("%" PRIu64 " s", seconds);
    }
    if (seconds < 6000) {
        return phrase_format("%" PRIu64 " min", (seconds + 30) / 60);
    }
    if (seconds < 172800) {
        return phrase_format("%" PRIu64 " h", (seconds + 1800) / 3600);
    }
    return phrase_format("%" PRIu64 " days", (seconds + 43200) / 86400);
}

struct phrase phrase_ago(uint64_t ms) {
    return ms < 2000 ? phrase_format("just now") : phrase_format("%s ago", phrase_duration(ms).text);
}

void names_add_ranked(struct names *names, const char *name, uint64_t rank) {
    size_t index = min_size(names->count, NAMES_SHOWN);
    for (; index > 0 && names->ranks[index - 1] < rank; index--) {
        if (index < NAMES_SHOWN) {
            memcpy(names->first[index], names->first[index - 1], SHOWN_NAME_SIZE);
            names->ranks[index] = names->ranks[index - 1];
        }
    }
    if (index < NAMES_SHOWN) {
        text_copy(names->first[index], SHOWN_NAME_SIZE, phrase_truncate(name, SHOWN_NAME_SIZE - 1).text);
        names->ranks[index] = rank;
    }
    names->count++;
}

void names_add(struct names *names, const char *name) {
    names_add_ranked(names, name, 0);
}

struct phrase names_join(const struct names *names) {
    if (names->count <= 1) {
        return phrase_format("%s", names->first[0]);
    }
    if (names->count == 2) {
        return phrase_format("%s and %s", names->first[0], names->first[1]);
    }
    if (names->count == 3) {
        return phrase_format("%s, %s and %s", names->first[0], names->first[1], names->first[2]);
    }
    return phrase_format("%s, %s and %zu others", names->first[0], names->first[1], names->count - 2);
}
