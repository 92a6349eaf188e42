/* The one grammar of settings, in files, flags and variables. selkie-agent(1) states it for users.
 *
 * Blanks separate words. A quote opens only at the start of a word or after `=` or `:`, so "it's" is ordinary text. The
 * next quote of the same kind closes it. There are no escapes, except in a program's arguments. Splitting never fails,
 * because a command for a shell has its own rules, and only needs its comment found. Removing the quotes refuses
 * whatever has two readings.
 *
 * The errors quote no value, because it may be a secret. */
#ifndef SELKIE_CLI_WORDS_H
#define SELKIE_CLI_WORDS_H

#include "cli/error.h"

#include <stddef.h>

/* A part of a text, as it is written. */
struct word {
    const char *text;
    size_t length;
};

/* Finds the next word, and moves *rest behind it. Returns false at the end of the text. */
bool word_next(const char **rest, struct word *word);

/* The same, but a comma after a closing quote is the last character of its word, so `"a","b"` has two words. */
bool word_next_in_list(const char **rest, struct word *word);

/* Returns the length of the text without its comment, which is the first word that begins with #. */
size_t words_before_comment(const char *text);

/* Returns true if the first `length` bytes open a quote, and do not close it. */
bool words_leave_quote_open(const char *text, size_t length);

/* Returns true if one pair of quotes encloses the whole word. */
bool word_is_quoted(struct word word);

/* Returns true if the word ends with a closing quote, as `tag="a,b"` does. */
bool word_has_quoted_end(struct word word);

/* Copies a word without its quotes. They can enclose the word, or what follows up to `names` leading `NAME=`: that is
 * 2 for `meta=team="Online Shop"`. Returns NULL after an error. The caller frees the copy. */
char *word_unquote(struct word word, unsigned names, struct error *error);

/* The same for a text that is one value, even if it has blanks. Blanks around it are dropped. */
char *words_unquote_text(const char *text, size_t length, struct error *error);

/* An argument of a program is a word in which a part can be quoted too, as in a shell: /srv/"my app"/pid,
 * /srv/my\ app/pid and -p'secret'. Other quotes and backslashes within it stay ordinary characters, as in O'Brien,
 * {"a":1} and a\.b. */
struct program_argument {
    struct word word;
    bool has_quoted_part;
    bool has_ordinary_sign; /* a quote or a backslash that may be meant literally */
};

bool program_argument_next(const char **rest, struct program_argument *argument);

/* Returns what the program gets, or NULL after an error. The caller frees the copy. */
char *program_argument_unquote(const struct program_argument *argument, struct error *error);

/* Returns the words of a number or a list without their quotes, with one space between them. There is no space beside
 * any of `signs`, so `a , "b"` becomes `a,b`. Returns NULL after an error. The caller frees the result. */
char *words_join(const char *text, const char *signs, struct error *error);

#endif
