/* Rights, and the table of all places that check them. A list of rights is text: `service:web-*,store-read`.
 *
 * The *pattern* of a right is what follows its name, as `web-*` does here. The *subject* is the name that the pattern
 * must match, such as that of a service. The table `kinds` in rights.c has the name and the kind of pattern of each
 * right. */
#ifndef SELKIE_NODE_CREDENTIALS_RIGHTS_H
#define SELKIE_NODE_CREDENTIALS_RIGHTS_H

#include <stdbool.h>
#include <stddef.h>

enum { RIGHTS_MAX = 400 }; /* bytes of a list */

/* Each right: its name in code and in lists, what may follow the name, and the files of src/node that check it.
 * tests/shape/long_rights.py compares the last column with the code. */
/* clang-format off */
#define RIGHTS(X) \
    X(ALL,        "all",        PATTERN_NONE,     "") \
    X(NONE,       "none",       PATTERN_NONE,     "events/signing.c") \
    X(SERVICE,    "service:",   PATTERN_ANY_CASE, "kv/key_rights.c members/data_rights.c") \
    X(TAG,        "tag:",       PATTERN_PREFIX,   "members/data_rights.c") \
    X(EVENT,      "event:",     PATTERN_PREFIX,   "events/signing.c") \
    X(VOTE,       "vote:",      PATTERN_ANY_CASE, "leader/leader.c leader/missing.c leader/settings.c leader/voters.c "     \
                                                  "members/data_rights.c") \
    X(OPERATE,    "operate",    PATTERN_NONE,     "events/signing.c join/leave.c leader/leader.c leader/settings.c leader/voters.c") \
    X(OWNER,      "owner",      PATTERN_NONE,     "messages/owners.c") \
    X(JOB,        "job:",       PATTERN_WHOLE,    "kv/key_rights.c messages/owners.c") \
    X(STORE,      "store:",     PATTERN_PREFIX,   "kv/space.c kv/key_rights.c kv/signers.c kv/signing.c") \
    X(STORE_READ, "store-read", PATTERN_NONE,     "create.c kv/key_rights.c kv/store.c members/data_rights.c members/tags.c")
/* clang-format on */

enum pattern_kind {
    PATTERN_NONE,
    PATTERN_PREFIX,   /* a literal, or a prefix and `*` */
    PATTERN_ANY_CASE, /* the same for DNS labels, which are compared in lower case */
    PATTERN_WHOLE     /* a literal, or `*` alone. The store knows only the hash of a job's name */
};

enum right {
#define SELKIE_X(name, text, pattern, files) RIGHT_##name,
    RIGHTS(SELKIE_X)
#undef SELKIE_X
        RIGHT_COUNT
};

/* Returns the name in lists, with its colon. */
const char *right_name(enum right right);

/* Returns true if the list grants the right for `subject`: a service, `key=value`, an event, an election, a job or a
 * key. Only the pattern `*` matches the subject "", and any pattern matches NULL. The list need not be valid. */
bool rights_allow(const char *rights, enum right right, const char *subject);

/* Returns true if the list is safe to log, and is one word in a file. */
bool rights_is_text(const char *rights);

struct pattern {
    const char *text; /* not terminated */
    size_t size;
};

/* Iterates over the patterns of one right, and advances *rights. It does not expand `all`. */
bool rights_next_pattern(const char **rights, enum right right, struct pattern *pattern);

#endif
