/* Reads and writes the struct fields that back settings. A field's size determines its type. */
#include "cli/setting.h"

#include "cli/plain_text.h"
#include "cli/words.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

_Static_assert(sizeof(bool) == sizeof(uint8_t), "a switch is a byte");

/* ---- Fields ---- */

uint64_t setting_get(const struct setting *setting, const void *values) {
    const unsigned char *field = (const unsigned char *)values + setting->offset;
    uint8_t byte;
    uint32_t word;
    uint64_t wide;
    switch (setting->size) {
    case sizeof byte:
        memcpy(&byte, field, sizeof byte);
        return byte;
    case sizeof word:
        memcpy(&word, field, sizeof word);
        return word;
    default:
        memcpy(&wide, field, sizeof wide);
        return wide;
    }
}

void setting_put(const struct setting *setting, void *values, uint64_t number) {
    unsigned char *field = (unsigned char *)values + setting->offset;
    uint8_t byte = (uint8_t)number;
    uint32_t word = (uint32_t)number;
    switch (setting->size) {
    case sizeof byte:
        memcpy(field, &byte, sizeof byte);
        break;
    case sizeof word:
        memcpy(field, &word, sizeof word);
        break;
    default:
        memcpy(field, &number, sizeof number);
        break;
    }
}

/* ---- Numbers ---- */

static bool parse_duration_within(const struct setting *setting, const char *text, uint64_t *us, struct error *error) {
    char min[VALUE_TEXT_SIZE], max[VALUE_TEXT_SIZE];
    struct error expected;
    error_set(&expected, "not a duration: write a number with a unit, as in 500ms, 20s, 1.5m or 2h, up to %s",
              format_duration(max, setting->most));
    if (!parse_duration_up_to(text, DURATION_MAX_US, expected.text, us, error)) {
        return false;
    }
    return (*us >= setting->least && *us <= setting->most) ||
           error_set(error, "%s is out of range: %s to %s is expected", text, format_duration(min, setting->least),
                     max);
}

/* "25" or "25%" */
static bool parse_percent(const struct setting *setting, const char *text, uint64_t *percent, struct error *error) {
    uint32_t ppm;
    if (*text == '\0' || strchr("0123456789", text[strlen(text) - 1]) != NULL) {
        return parse_count(text, setting->least, setting->most, percent, error);
    }
    if (!parse_percentage(text, &ppm, error)) {
        return false;
    }
    *percent = ppm / 10000;
    return ppm % 10000 == 0 || error_set(error, "\"%s\" is not a whole number of percent", text);
}

/* "20kB" or "20kB/s" */
static bool parse_byte_rate(const struct setting *setting, const char *text, uint64_t *bytes, struct error *error) {
    char amount[4 * VALUE_TEXT_SIZE];
    size_t length = strlen(text);
    bool has_suffix = length > 2 && strcmp(text + length - 2, "/s") == 0;
    snprintf(amount, sizeof amount, "%.*s", (int)(has_suffix ? length - 2 : length), text);
    return parse_bytes(amount, setting->most, bytes, error) &&
           (*bytes >= setting->least ||
            error_set(error, "\"%s\" is too small: at least %" PRIu64 " is expected", text, setting->least));
}

static bool parse_choice(const struct setting *setting, const char *text, uint64_t *number, struct error *error) {
    char expected[200] = "";
    for (*number = 0; setting->choices[*number] != NULL; ++*number) {
        const char *choice = setting->choices[*number];
        size_t length = strlen(expected);
        if (plain_same(choice, text)) {
            return true;
        }
        snprintf(expected + length, sizeof expected - length, "%s%s", length > 0 ? ", " : "", choice);
    }
    return error_set(error, "\"%s\" is not one of %s", text, expected);
}

bool setting_parse(const struct setting *setting, const char *text, uint64_t *number, struct error *error) {
    uint32_t ppm = 0;
    int32_t signed_ppm = 0;
    bool yes = true, good;
    switch (setting->kind) {
    case SETTING_DURATION:
        return parse_duration_within(setting, text, number, error);
    case SETTING_PERCENTAGE:
        good = parse_percentage(text, &ppm, error);
        *number = ppm;
        return good;
    case SETTING_SIGNED_PERCENTAGE:
        good = parse_signed_percentage(text, &signed_ppm, error);
        *number = (uint32_t)signed_ppm;
        return good;
    case SETTING_PERCENT:
        return parse_percent(setting, text, number, error);
    case SETTING_BYTES:
        return parse_bytes(text, setting->most, number, error);
    case SETTING_BYTE_RATE:
        return parse_byte_rate(setting, text, number, error);
    case SETTING_CHOICE:
        return parse_choice(setting, text, number, error);
    case SETTING_SWITCH:
        good = *text == '\0' || parse_yes_or_no(text, &yes, error);
        *number = yes;
        return good;
    default:
        return parse_count(text, setting->least, setting->most, number, error);
    }
}

const char *setting_format(char text[VALUE_TEXT_SIZE], const struct setting *setting, uint64_t number) {
    switch (setting->kind) {
    case SETTING_DURATION:
        return format_duration(text, number);
    case SETTING_PERCENTAGE:
        return format_percentage(text, (int64_t)number);
    case SETTING_SIGNED_PERCENTAGE:
        return format_percentage(text, (int32_t)(uint32_t)number);
    case SETTING_BYTES:
    case SETTING_BYTE_RATE:
        return format_bytes(text, number);
    case SETTING_CHOICE:
        return setting->choices[number];
    case SETTING_SWITCH:
        return number != 0 ? "yes" : "no";
    default:
        snprintf(text, VALUE_TEXT_SIZE, "%" PRIu64, number);
        return text;
    }
}

/* ---- All kinds ---- */

static bool read_text(const struct setting *setting, void *values, const char *text, struct error *error) {
    size_t length = strlen(text);
    if (length >= setting->size) {
        return error_set(error, "\"%s\" is too long: at most %zu bytes are expected", text, setting->size - 1);
    }
    memcpy((char *)values + setting->offset, text, length + 1);
    return true;
}

static bool read_number(const struct setting *setting, void *values, const char *text, struct error *error) {
    uint64_t number = 0;
    if (!setting_parse(setting, text, &number, error)) {
        return false;
    }
    setting_put(setting, values, number);
    return true;
}

bool setting_read(const struct setting *setting, void *values, const char *text, struct error *error) {
    if (setting->kind == SETTING_TEXT) {
        return read_text(setting, values, text, error);
    }
    if (setting->kind >= SETTING_TEXT_FUNCTION) {
        return setting->read(values, setting, text, error);
    }
    char *joined = words_join(text, setting->kind == SETTING_EXPRESSION_FUNCTION ? ",@=:-." : ",", error);
    if (joined == NULL) {
        return false;
    }
    const bool good = setting->kind >= SETTING_FUNCTION ? setting->read(values, setting, joined, error)
                                                        : read_number(setting, values, joined, error);
    free(joined);
    return good;
}

bool setting_check_unit(const struct setting *setting, const char *text, struct error *warning) {
    const bool is_duration = text != NULL && setting->argument != NULL && strcmp(setting->argument, "TIME") == 0;
    if (!is_duration) {
        return true;
    }
    const char *unit = text + strspn(text, "0123456789., ");
    if (strcmp(unit, "M") != 0) {
        return true;
    }
    return error_set(warning, "%s %s means minutes: write m for minutes, and months as days", setting->name, text);
}
