/* Describes headers and members, and compares them. */
#include "sim/conform/item.h"

#include <stdio.h>

static const char *state_name(const struct item *item) {
    switch (item->kind) {
    case SELKIE_ALIVE:
        return "an Alive";
    case SELKIE_SUSPECT:
        return item->has_third ? "an accused Suspect" : "a Suspect";
    case SELKIE_DOWN:
        return (item->flags & SELKIE_LEFT) != 0 ? "a Down (LEFT)" : "a Down";
    default:
        return "a stateless";
    }
}

char *item_describe(const struct item *item, char text[ITEM_TEXT_SIZE]) {
    if (item->is_member) {
        (void)snprintf(text, ITEM_TEXT_SIZE, "%s member, incarnation %u", state_name(item),
                       (unsigned)item->incarnation);
    } else {
        (void)snprintf(text, ITEM_TEXT_SIZE, "the header of %s, incarnation %u, probe number %u",
                       selkie_message_name(item->kind), (unsigned)item->incarnation, (unsigned)item->number);
    }
    return text;
}

static bool is_same_number(const char *name, unsigned expected, unsigned got, char difference[ITEM_DIFFERENCE_SIZE]) {
    if (expected != got) {
        (void)snprintf(difference, ITEM_DIFFERENCE_SIZE, "%s is %u, expected %u", name, got, expected);
    }
    return expected == got;
}

static bool is_same_identity(const struct conform *conform, const char *name, const unsigned char *expected,
                             const unsigned char *got, char difference[ITEM_DIFFERENCE_SIZE]) {
    char left[CONFORM_HEX_SIZE], right[CONFORM_HEX_SIZE];
    size_t size = conform->type.size, at = 0;
    while (at < size && expected[at] == got[at]) {
        at++;
    }
    if (at < size) { /* if the identities would fill the error message, they are left out */
        size_t from = size > CONFORM_HEX_BYTES ? at : 0;
        (void)snprintf(difference, ITEM_DIFFERENCE_SIZE, "%s from byte %zu on is %s, expected %s", name, from,
                       conform_hex(got + from, size - from, left), conform_hex(expected + from, size - from, right));
    }
    return at == size;
}

bool item_is_same(const struct conform *conform, const struct item *expected, const struct item *got,
                  char difference[ITEM_DIFFERENCE_SIZE]) {
    static const char *const header_names[] = {"source", "destination", "peer"};
    static const char *const member_names[] = {"identity", "accuser", "accuser"};
    bool is_member = expected->is_member;
    const char *kind_name = is_member ? "state" : "message";
    if (!is_same_number(kind_name, expected->kind, got->kind, difference) ||
        !is_same_number("incarnation", expected->incarnation, got->incarnation, difference) ||
        !is_same_number("probe_number", expected->number, got->number, difference) ||
        !is_same_number("flags", expected->flags, got->flags, difference)) {
        return false;
    }
    for (unsigned i = 0; i < CONFORM_IDENTITIES; i++) {
        const char *name = is_member ? member_names[i] : header_names[i];
        if (!is_same_identity(conform, name, expected->identities[i], got->identities[i], difference)) {
            return false;
        }
    }
    return is_same_number("the number of accusers", expected->has_third, got->has_third, difference);
}
