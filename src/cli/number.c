/* Parses numbers that contain separators. A number is split into groups of digits. Separators between groups of three
 * are thousands separators; a single point or comma can be a decimal separator. */
#include "cli/number.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS "0123456789"
#define GROUPS_MAX 24u

struct groups {
    const char *text[GROUPS_MAX];
    size_t length[GROUPS_MAX];
    size_t count;
};

/* A space is part of the number only if three digits follow, so not in "1 30s". */
static bool is_separator(const char *at) {
    if (*at == '\0' || strchr(".,_' ", *at) == NULL) {
        return false;
    }
    size_t digits = strspn(at + 1, DIGITS);
    return *at == ' ' ? digits == 3 : digits > 0;
}

/* Returns the length of the number in the text. */
static size_t split_groups(struct groups *groups, const char *text) {
    const char *at = text;
    groups->count = 0;
    while (groups->count < GROUPS_MAX) {
        groups->text[groups->count] = at;
        groups->length[groups->count] = strspn(at, DIGITS);
        at += groups->length[groups->count++];
        if (groups->length[0] == 0 || !is_separator(at)) {
            break;
        }
        at++;
    }
    return (size_t)(at - text);
}

/* Returns 0 for the first group. */
static char separator_before(const struct groups *groups, size_t group) {
    static const char none = '\0';
    return *(group > 0 ? groups->text[group] - 1 : &none);
}

/* Returns true if the first `count` groups are thousands groups that all use the same separator. */
static bool are_thousands(const struct groups *groups, size_t count) {
    bool good = groups->length[0] <= 3 && groups->text[0][0] != '0';
    for (size_t group = 1; group < count; group++) {
        good = good && groups->length[group] == 3 && separator_before(groups, group) == separator_before(groups, 1);
    }
    return good || count == 1;
}

/* Joins the first `count` groups as the integer part, and the rest as the fraction. Returns false if they do not
 * fit. */
static bool join_groups(char plain[NUMBER_TEXT_SIZE], const struct groups *groups, size_t count) {
    size_t length = 0;
    for (size_t group = 0; group < groups->count; group++) {
        if (length + groups->length[group] + 2 > NUMBER_TEXT_SIZE) {
            return false;
        }
        if (group == count) {
            plain[length++] = '.';
        }
        memcpy(plain + length, groups->text[group], groups->length[group]);
        length += groups->length[group];
    }
    plain[length] = '\0';
    return true;
}

/* Shifts the decimal point by the exponent of a number such as 1e3. Returns false if the exponent is out of range. */
static bool shift_point(char plain[NUMBER_TEXT_SIZE], long by) {
    char digits[NUMBER_TEXT_SIZE];
    size_t whole = strcspn(plain, "."), length = strlen(plain);
    snprintf(digits, sizeof digits, "%.*s%s", (int)whole, plain, whole < length ? plain + whole + 1 : "");
    long point = (long)whole + by, count = (long)strlen(digits);
    if (point < -20 || point > 20 || count > 30) {
        return false;
    }
    size_t at = 0;
    for (long digit = point < 1 ? point - 1 : 0; digit < count || digit < point; digit++) {
        if (digit == point) {
            plain[at++] = '.';
        }
        plain[at] = '0';
        if (digit >= 0 && digit < count) {
            plain[at] = digits[digit];
        }
        at++;
    }
    plain[at] = '\0';
    return true;
}

/* Returns the length of "e3", "E+3" or "e-3" at the start of the text, or 0. */
static size_t exponent_length(const char *text) {
    if (*text != 'e' && *text != 'E') {
        return 0;
    }
    size_t sign = text[1] == '+' || text[1] == '-', digits = strspn(text + 1 + sign, DIGITS);
    return digits > 0 && digits < 4 ? 1 + sign + digits : 0;
}

static bool may_end_with_fraction(const struct groups *groups) {
    const size_t last = groups->count - 1;
    const char separator = separator_before(groups, last);
    if (separator != '.' && separator != ',') {
        return false;
    }
    const bool separates_thousands = last > 1 && separator_before(groups, 1) == separator;
    return !separates_thousands && are_thousands(groups, last);
}

/* Decides what the separators mean. Returns false if they have no valid interpretation. */
static bool interpret_separators(struct number *number, const struct groups *groups, bool is_whole) {
    size_t last = groups->count - 1;
    char separator = separator_before(groups, last);
    bool may_be_thousands = are_thousands(groups, groups->count);
    const bool may_be_fraction = may_end_with_fraction(groups);
    if (may_be_thousands && may_be_fraction) {
        /* "1,000 members" means a thousand, and "1.500 s" means 1.5 seconds. "1.000 members" and "1,500 s" are
         * ambiguous. */
        number->is_ambiguous = (separator == '.') == is_whole;
        if (!is_whole && !number->is_ambiguous) {
            may_be_thousands = false;
        }
        join_groups(number->with_fraction, groups, last);
    }
    if (may_be_thousands) {
        return join_groups(number->plain, groups, groups->count);
    }
    return may_be_fraction && join_groups(number->plain, groups, last);
}

void number_read(struct number *number, const char *text, bool is_whole) {
    struct groups groups;
    *number = (struct number){.length = split_groups(&groups, text)};
    size_t exponent = exponent_length(text + number->length);
    if (number->length == 0 || !interpret_separators(number, &groups, is_whole && exponent == 0)) {
        number->length = 0;
        return;
    }
    if (exponent > 0 && !shift_point(number->plain, strtol(text + number->length + 1, NULL, 10))) {
        number->length = 0;
        return;
    }
    number->length += exponent;
}
