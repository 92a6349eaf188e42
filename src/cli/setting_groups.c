/* Looks up settings in a command's groups, and suggests an alternative for an unknown name. */
#include "cli/setting_groups.h"

#include "cli/plain_text.h"
#include "cli/suggestion.h"

#include <stdio.h>
#include <string.h>

typedef bool match(const char *name, const char *written);

/* "service-tag" for "tag". */
static bool has_last_word(const char *name, const char *written) {
    const char *dash = strrchr(name, '-');
    return dash != NULL && strcmp(dash + 1, written) == 0;
}

/* Returns the last matching setting, and sets *count to the number of matching names. If `given_by` is true, searches
 * only the settings that are given through another setting (see setting_group.given_by). */
static struct found_setting find_matching(const struct setting_groups *groups, bool given_by, const char *written,
                                          match *matches, unsigned *count) {
    struct found_setting found = {NULL, NULL};
    *count = 0;
    for (size_t i = 0; i < groups->count; i++) {
        const struct setting_group *group = &groups->groups[i];
        for (const struct setting *setting = group->settings; setting->name != NULL; setting++) {
            if ((group->given_by != NULL) == given_by && matches(setting->name, written)) {
                *count += found.setting == NULL || strcmp(found.setting->name, setting->name) != 0;
                found = (struct found_setting){group, setting};
            }
        }
    }
    return found;
}

struct found_setting setting_groups_find(const struct setting_groups *groups, const char *name) {
    unsigned count;
    return find_matching(groups, false, name, plain_same, &count);
}

struct found_setting setting_groups_find_beginning(const struct setting_groups *groups, const char *beginning) {
    unsigned count;
    struct found_setting found = find_matching(groups, false, beginning, plain_begins, &count);
    return count == 1 ? found : (struct found_setting){NULL, NULL};
}

bool found_setting_read(const struct found_setting *found, void *values, const char *text, struct error *error) {
    return setting_read(found->setting, (char *)values + found->group->offset, text, error);
}

/* `selkie keygen >>FILE` can put a key where a setting is expected, and the error goes to the log. */
static bool looks_like_key(const char *word) {
    enum { KEY_LENGTH_MIN = 20 }; /* Consul's shortest key has 22 characters of base64 */
    const size_t length = strspn(word, "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz+/");
    return length >= KEY_LENGTH_MIN && strcspn(word, "0123456789+/") < length;
}

bool setting_refuse_removed(const struct setting *removed, const char *written, struct error *error) {
    return error_set(error, "%s was removed: %s", written, removed->text);
}

bool setting_groups_refuse(const struct setting_groups *groups, const char *name, const char *written,
                           struct error *error) {
    if (looks_like_key(name)) {
        return error_set(error, "this looks like a key, but a setting is expected: give a key a file of its own");
    }
    for (const struct setting *removed = groups->removed; removed != NULL && removed->name != NULL; removed++) {
        if (plain_same(removed->name, name)) {
            return setting_refuse_removed(removed, written, error);
        }
    }
    unsigned count;
    const char *dashes = strcmp(name, written) == 0 ? "" : "--";
    struct found_setting other = find_matching(groups, true, name, plain_same, &count);
    if (other.setting != NULL) {
        return error_set(error, "%s is set by \"%s%s %s=VALUE\"", name, dashes, other.group->given_by,
                         other.setting->name);
    }
    struct suggestion suggestion = suggestion_for(name);
    for (size_t i = 0; i < groups->count; i++) {
        const struct setting *setting = groups->groups[i].settings;
        for (; setting->name != NULL && groups->groups[i].given_by == NULL; setting++) {
            suggestion_add(&suggestion, setting->name);
        }
    }
    char otherwise[80];
    snprintf(otherwise, sizeof otherwise, "see `selkie help %s`", groups->command);
    other = find_matching(groups, false, name, has_last_word, &count);
    if (count == 1) {
        snprintf(otherwise, sizeof otherwise, "did you mean %s%s?", dashes, other.setting->name);
    }
    error_set(error, "unknown %s \"%s\"", *dashes != '\0' ? "flag" : "setting", written);
    return suggestion_complete(&suggestion, dashes, otherwise, error);
}
