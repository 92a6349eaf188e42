/* Buffers a table's cells, because the widest cell determines the width of its column. */
#include "cli/table.h"

#include "cli/memory.h"
#include "cli/printable.h"
#include "cli/utf8.h"

#include <stdlib.h>

#define GAP 2u /* spaces between columns */

static unsigned count_characters(const char *text) {
    unsigned count = 0;
    for (size_t length; *text != '\0'; text += length) {
        utf8_decode(text, &length);
        count++;
    }
    return count;
}

void table_begin(struct table *table, unsigned columns, unsigned left) {
    *table = (struct table){.columns = columns, .left = left};
}

void table_add(struct table *table, const char *text) {
    char *cell = printable_copy(text);
    unsigned *width = &table->widths[table->count % table->columns], characters = count_characters(cell);
    *width = characters > *width ? characters : *width;
    table->cells = memory_for_one_more(table->cells, table->count, &table->room, sizeof *table->cells);
    table->cells[table->count++] = cell;
}

/* Padding accumulates in `pending` until another cell follows, so that lines have no trailing spaces. */
static void print_cell(const struct table *table, FILE *out, size_t number, unsigned *pending) {
    const char *text = table->cells[number];
    unsigned column = (unsigned)(number % table->columns), padding = table->widths[column] - count_characters(text);
    const bool is_left_aligned = column < table->left;
    if (column > 0) {
        *pending += GAP;
    }
    if (!is_left_aligned) {
        *pending += padding;
    }
    if (*text != '\0') {
        fprintf(out, "%*s%s", (int)*pending, "", text);
        *pending = 0;
    }
    if (is_left_aligned) {
        *pending += padding;
    }
    if (column + 1 == table->columns) {
        fprintf(out, "\n");
        *pending = 0;
    }
}

void table_end(struct table *table, FILE *out) {
    unsigned pending = 0;
    for (size_t i = 0; i < table->count; i++) {
        print_cell(table, out, i, &pending);
        free(table->cells[i]);
    }
    free(table->cells);
    *table = (struct table){.columns = 0};
}
