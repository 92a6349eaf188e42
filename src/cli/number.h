/* Parses numbers in common notations: 10000, 10,000, 10 000, 1e4, 0.5, 0,5. */
#ifndef SELKIE_CLI_NUMBER_H
#define SELKIE_CLI_NUMBER_H

#include <stdbool.h>
#include <stddef.h>

#define NUMBER_TEXT_SIZE 64u

struct number {
    size_t length;                        /* bytes consumed; 0 if the text does not start with a number */
    bool is_ambiguous;                    /* the separator could be a thousands or a decimal separator */
    char plain[NUMBER_TEXT_SIZE];         /* digits and an optional decimal point; if ambiguous, read as thousands */
    char with_fraction[NUMBER_TEXT_SIZE]; /* if ambiguous: read as a decimal fraction */
};

/* Parses the number at the start of `text`. `is_whole` means that an integer is expected, which helps to decide whether
 * a separator is a thousands separator. */
void number_read(struct number *number, const char *text, bool is_whole);

#endif
