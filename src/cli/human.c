/* Rounds and formats values for display. */
#include "cli/human.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

const char *human_count(char text[HUMAN_TEXT_SIZE], uint64_t count) {
    char digits[24];
    int length = snprintf(digits, sizeof digits, "%" PRIu64, count), at = 0;
    for (int i = 0; i < length; i++) {
        if (i > 0 && (length - i) % 3 == 0) {
            text[at++] = ',';
        }
        text[at++] = digits[i];
    }
    text[at] = '\0';
    return text;
}

/* Returns the number of decimal places that gives three significant digits. */
static int decimals(double number) {
    double size = fabs(number);
    if (size >= 99.95) {
        return 0;
    }
    return size >= 9.995 ? 1 : 2;
}

const char *human_number(char text[HUMAN_TEXT_SIZE], double number) {
    if (isnan(number)) {
        return "-";
    }
    if (number >= 999.5 && number < 1e18) {
        return human_count(text, (uint64_t)llround(number));
    }
    snprintf(text, HUMAN_TEXT_SIZE, "%.*f", number == floor(number) ? 0 : decimals(number), number);
    return text;
}

static const char *with_unit(char text[HUMAN_TEXT_SIZE], double number, const char *unit) {
    snprintf(text, HUMAN_TEXT_SIZE, "%.*f %s", number == 0 ? 0 : decimals(number), number, unit);
    return text;
}

const char *human_duration(char text[HUMAN_TEXT_SIZE], double us) {
    if (isnan(us)) {
        return "-";
    }
    if (isinf(us)) {
        return "never";
    }
    double s = us / 1e6;
    if (s < 0.9995) {
        return with_unit(text, us / 1e3, "ms");
    }
    if (s < 999.5) {
        return with_unit(text, s, "s");
    }
    return s < 99.95e3 ? with_unit(text, s / 60, "min") : with_unit(text, s / 3600, "h");
}

const char *human_bytes(char text[HUMAN_TEXT_SIZE], double bytes) {
    if (isnan(bytes)) {
        return "-";
    }
    if (bytes < 999.5) {
        return with_unit(text, bytes, "B");
    }
    if (bytes < 999.5e3) {
        return with_unit(text, bytes / 1e3, "kB");
    }
    return bytes < 999.5e6 ? with_unit(text, bytes / 1e6, "MB") : with_unit(text, bytes / 1e9, "GB");
}
