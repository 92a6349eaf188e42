/* Text tables with aligned columns, for terminals. */
#ifndef SELKIE_CLI_TABLE_H
#define SELKIE_CLI_TABLE_H

#include <stddef.h>
#include <stdio.h>

enum { TABLE_COLUMNS_MAX = 24 };

struct table {
    unsigned columns;
    unsigned left; /* number of leading columns that are left-aligned; the rest are right-aligned */
    unsigned widths[TABLE_COLUMNS_MAX]; /* grow to fit the cells; the caller can raise them to align several tables */
    char **cells;                       /* in row-major order */
    size_t count, room;
};

void table_begin(struct table *table, unsigned columns, unsigned left);

/* Appends a cell that holds a copy of the text, with control characters escaped. */
void table_add(struct table *table, const char *text);

/* Prints all rows and frees the table. */
void table_end(struct table *table, FILE *out);

#endif
