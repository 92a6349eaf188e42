#include "agent/base/redact.h"

#include "cli/memory.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS " \t\r\n"
#define WORD_SEPARATORS BLANKS "\"'=?&#:@,;|<>()"
#define MASK "***"

enum { SECRET_LENGTH_MIN = 4 };

_Static_assert(sizeof MASK - 1 <= SECRET_LENGTH_MIN, "masking never makes a text longer");

/* ---- Commands and URLs ---- */

/* A password may contain any character, so nothing after the first colon is shown if an @ follows it. */
int redact_length(const char *text) {
    size_t length = strcspn(text, BLANKS "?#="), colon = strcspn(text, ":");
    bool has_password = colon < length && memchr(text + colon, '@', strcspn(text + colon, BLANKS)) != NULL;
    return (int)(has_password ? colon : length);
}

/* ---- Output ---- */

struct masked_text {
    const char *text;
    size_t length;
    bool *is_secret; /* for each byte of the text */
};

/* Output is truncated, so the text may end in the middle of a secret. */
static void mask_occurrences(struct masked_text *masked, const char *secret, size_t secret_length) {
    for (size_t at = 0; at < masked->length; at++) {
        size_t length = secret_length < masked->length - at ? secret_length : masked->length - at;
        if (length >= SECRET_LENGTH_MIN && memcmp(masked->text + at, secret, length) == 0) {
            memset(masked->is_secret + at, true, length);
        }
    }
}

/* Returns the length of the `echo` command at the start of a script, or 0. What it pipes into another command is input,
 * and may be a password. */
static size_t echo_length(const char *script) {
    size_t length = strcspn(script, ";&|\n");
    bool is_piped = script[length] == '|' && script[length + 1] != '|';
    return strncmp(script, "echo ", strlen("echo ")) == 0 && !is_piped ? length : 0;
}

static void mask_words(struct masked_text *masked, const char *secret) {
    while (*(secret += strspn(secret, WORD_SEPARATORS)) != '\0') {
        size_t length = echo_length(secret);
        if (length == 0) {
            length = strcspn(secret, WORD_SEPARATORS);
            mask_occurrences(masked, secret, length);
            if (length > 2 && secret[0] == '-' && secret[1] != '-') { /* mysql -pPASSWORD */
                mask_occurrences(masked, secret + 2, length - 2);
            }
        }
        secret += length;
    }
}

char *redact_output(const char *output, char *const *secrets) {
    size_t length = strlen(output);
    struct masked_text masked = {output, length, memory_zeroed(length + 1, sizeof(bool))};
    for (; *secrets != NULL; secrets++) {
        mask_occurrences(&masked, *secrets, strlen(*secrets));
        mask_words(&masked, *secrets);
    }
    char *copy = memory_zeroed(length + 1, 1), *end = copy;
    for (size_t at = 0; at < length; at++) {
        if (!masked.is_secret[at]) {
            *end++ = output[at];
        } else if (at == 0 || !masked.is_secret[at - 1]) {
            end = stpcpy(end, MASK);
        }
    }
    free(masked.is_secret);
    return copy;
}
