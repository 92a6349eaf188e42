#include "agent/settings/seed_list.h"

#include "agent/base/address_text.h"

#include <stdio.h>
#include <string.h>

bool seed_list_append(char list[SEEDS_SIZE], const char *seed, size_t length) {
    size_t end = strlen(list);
    int more = snprintf(list + end, SEEDS_SIZE - end, "%s%.*s", end > 0 ? "," : "", (int)length, seed);
    return (size_t)more < SEEDS_SIZE - end;
}

/* Removes a seed with the separator after it or, for the last seed, before it. */
static void drop(char *list, size_t at, size_t length) {
    const char *rest = list + at + length;
    size_t next_length;
    const char *next = address_text_next(&rest, &next_length);
    if (next != NULL) {
        memmove(list + at, next, strlen(next) + 1);
    } else {
        list[at > 0 ? at - 1 : 0] = '\0';
    }
}

/* Drop the first seed that is a member, or leads to this agent. */
static bool drop_member(const struct agent_context *context, char *list, bool also_of_settings) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_seed seed;
    while (selkie_node_next_seed(context->member->node, &cursor, &seed)) {
        size_t length = strlen(seed.text);
        const char *found = address_text_find(list, seed.text, length);
        bool may_go = also_of_settings || address_text_find(context->options->seeds, seed.text, length) == NULL;
        const bool is_resolved = seed.is_member || seed.is_self;
        if (found != NULL && may_go && is_resolved) {
            drop(list, (size_t)(found - list), length);
            return true;
        }
    }
    return false;
}

static bool has_capacity(const char *list, size_t length) {
    return address_text_count(list) < SELKIE_NODE_SEEDS_MAX && strlen(list) + length + 2 <= SEEDS_SIZE;
}

static bool add(const struct agent_context *context, char *list, const char *seed, size_t length, struct error *error) {
    if (address_text_find(list, seed, length) != NULL) {
        return true;
    }
    while (!has_capacity(list, length)) {
        if (!drop_member(context, list, false) && !drop_member(context, list, true)) {
            return error_set(error,
                             "too many seeds: the agent is still trying to join %u others, and the limit is %u, with "
                             "%d characters in total",
                             address_text_count(list), SELKIE_NODE_SEEDS_MAX, SEEDS_SIZE - 1);
        }
    }
    return seed_list_append(list, seed, length);
}

bool seed_list_add(const struct agent_context *context, char list[SEEDS_SIZE], const char *seeds, struct error *error) {
    const char *seed;
    size_t length;
    bool good = true;
    if (address_text_count(seeds) > SELKIE_NODE_SEEDS_MAX) {
        return error_set(error, "too many seeds: there are %u, and the limit is %u", address_text_count(seeds),
                         SELKIE_NODE_SEEDS_MAX);
    }
    while (good && (seed = address_text_next(&seeds, &length)) != NULL) {
        good = add(context, list, seed, length, error);
    }
    return good;
}
