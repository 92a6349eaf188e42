#include "commands/key_members.h"

#include "base/minmax.h"
#include "commands/member_list.h"

#include <stdlib.h>
#include <string.h>

#define KEY_QUERY "selkie:keys" /* src/node/queries/builtin/key_query.h describes the query and its answer */

int key_member_index(const json_t *member, const char *fingerprint) {
    return json_find_text(json_object_get(member, "keys"), fingerprint);
}

bool key_member_is_away(const json_t *member) {
    return json_object_get(member, "away_s") != NULL;
}

/* ---- Answers ---- */

/* Add the answer of a member to the list: its "keys" or an "error". */
static bool on_reply(void *context, const json_t *line) {
    json_error_t invalid;
    json_t *members = context, *answer, *member;
    const char *reply = json_text_of(line, "reply");
    if (strcmp(reply, "end") == 0) {
        return true;
    }
    member = json_object();
    json_put(member, "name", json_string(json_text_of(line, "name")));
    json_put(member, "address", json_string(json_text_of(line, "address")));
    if (strcmp(reply, "answer") == 0) {
        answer = json_loads(json_text_of(line, "answer"), 0, &invalid);
        (void)json_object_update(member, answer);
        json_decref(answer);
    }
    if (json_object_get(member, "keys") == NULL && json_object_get(member, "error") == NULL) {
        json_put(member, "error",
                 json_string(strcmp(reply, "silent") == 0 ? "no answer" : "its version of selkie has no keys command"));
    }
    json_append(members, member);
    return true;
}

/* ---- Members that are away ---- */

json_t *key_members_find(const json_t *members, const char *address) {
    size_t i;
    json_t *member;
    json_array_foreach(members, i, member) {
        if (strcmp(json_text_of(member, "address"), address) == 0) {
            return member;
        }
    }
    return NULL;
}

/* The keys of an absent member, which its witness reports as indexes into its own keys. */
static json_t *keys_of(const json_t *away, const json_t *witness) {
    size_t i;
    const json_t *number;
    json_t *keys = json_array();
    json_array_foreach(json_object_get(away, "keys"), i, number) {
        json_t *key = json_array_get(json_object_get(witness, "keys"), (size_t)json_integer_value(number));
        if (json_is_integer(number) && json_is_string(key)) {
            json_append(keys, json_incref(key));
        }
    }
    return keys;
}

/* Witnesses can disagree, for example if one got a key before the others. Only the keys that all of them report are
 * certain. */
static void keep_common(json_t *known, json_t *keys) {
    json_t *all = json_object_get(known, "keys");
    for (size_t i = json_array_size(all); i-- > 0;) {
        if (json_find_text(keys, json_string_value(json_array_get(all, i))) < 0) {
            (void)json_array_remove(all, i);
        }
    }
    json_decref(keys);
}

static void add_away(json_t *members, const json_t *away, const json_t *witness) {
    json_t *known = key_members_find(members, json_text_of(away, "address")), *keys = keys_of(away, witness);
    if (known != NULL && key_member_is_away(known)) {
        if (*json_text_of(known, "name") == '\0') { /* it left before that witness had its name */
            json_put(known, "name", json_string(json_text_of(away, "name")));
        }
        keep_common(known, keys);
    } else if (known != NULL) {
        json_decref(keys); /* it is back */
    } else {
        json_t *member = json_object();
        json_put(member, "name", json_string(json_text_of(away, "name")));
        json_put(member, "address", json_string(json_text_of(away, "address")));
        json_put(member, "away_s", json_integer(json_integer_value(json_object_get(away, "for_s"))));
        json_put(member, "keys", keys);
        json_append(members, member);
    }
}

/* Returns how many more members are away than the answers have space for. */
static size_t add_all_away(json_t *members) {
    size_t count = json_array_size(members), j, away_count = 0;
    const json_t *away;
    for (size_t i = 0; i < count; i++) {
        json_t *witness = json_array_get(members, i);
        json_array_foreach(json_object_get(witness, "away"), j, away) {
            add_away(members, away, witness);
        }
        const size_t known_count = json_count_of(witness, "away_count");
        if (known_count > json_array_size(json_object_get(witness, "away"))) {
            away_count = max_size(away_count, known_count);
        }
        (void)json_object_del(witness, "away");
        (void)json_object_del(witness, "away_count");
    }
    const size_t added_count = json_array_size(members) - count;
    return away_count > added_count ? away_count - added_count : 0;
}

static bool is_live_name(const json_t *members, const char *name) {
    size_t i;
    const json_t *member;
    json_array_foreach(members, i, member) {
        if (!key_member_is_away(member) && strcmp(json_text_of(member, "name"), name) == 0) {
            return true;
        }
    }
    return false;
}

/* A witness that joined after a member had left may lack its name, and so cannot tell that the member is back at
 * another address. The local agent may know the name. */
static void remove_returned(json_t *members, const struct client_options *options) {
    struct error ignored;
    int code;
    json_t *listed = NULL;
    for (size_t i = json_array_size(members); i-- > 0;) {
        const json_t *member = json_array_get(members, i);
        if (!key_member_is_away(member) || *json_text_of(member, "name") != '\0') {
            continue;
        }
        if (listed == NULL) {
            listed = member_list_get(options, &code, &ignored);
        }
        if (is_live_name(members, member_name_at(listed, json_text_of(member, "address")))) {
            (void)json_array_remove(members, i);
        }
    }
    json_decref(listed);
}

/* ---- Asking ---- */

static bool has_only_credential(const struct client_options *options) {
    struct client_options quick = *options;
    quick.wait_s = 1; /* the first request may have timed out */
    json_t *agent = client_try_agent_info(&quick);
    const bool has_no_key = json_is_false(json_object_get(json_object_get(agent, "credential"), "trusts_key"));
    json_decref(agent);
    return has_no_key;
}

json_t *key_members_query(const struct client_options *options, const char *what, const char *key,
                          size_t *unlisted_count, int *code, struct error *error) {
    json_t *body = json_object(), *payload = json_object(), *members = json_array();
    json_put(payload, "do", json_string(what));
    if (key != NULL) {
        json_put(payload, "key", json_string(key));
    }
    char *text = json_line(payload);
    json_put(body, "name", json_string(KEY_QUERY));
    json_put(body, "payload", json_string(text));
    free(text);
    if (client_query(options, body, on_reply, members, code, error)) {
        const size_t count = add_all_away(members);
        if (unlisted_count != NULL) {
            *unlisted_count = count;
        }
        remove_returned(members, options);
        return members;
    }
    json_decref(members);
    if (*code == EXIT_FAILURE && has_only_credential(options)) {
        error_set(error, "this agent has a credential, and no shared key to rotate: see `selkie credentials`");
    }
    return NULL;
}
