/* Tables with aligned columns. */
#define _POSIX_C_SOURCE 200809L

#include "cli/table.h"

#include <stdlib.h>

#include "common/test.h"

static void expect(struct table *table, const char *const *cells, const char *expected) {
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    assert_non_null(out);
    for (; *cells != NULL; cells++) {
        table_add(table, *cells);
    }
    table_end(table, out);
    fclose(out);
    assert_string_equal(text, expected);
    free(text);
}
#define EXPECT(table, expected, ...) expect((table), (const char *const[]){__VA_ARGS__, NULL}, (expected))

TEST(the_widest_cell_decides_the_width) {
    struct table table;
    table_begin(&table, 3, 2);
    EXPECT(&table, "name   role  load\nalpha  db     100\nb      web      7\n", "name", "role", "load", "alpha", "db",
           "100", "b", "web", "7");
}

TEST(characters_count_and_not_bytes) {
    struct table table;
    table_begin(&table, 2, 1);
    EXPECT(&table, "Z\xc3\xbcrich  1\nBern    2\n", "Z\xc3\xbcrich", "1", "Bern", "2");
}

TEST(a_line_does_not_end_with_spaces) {
    struct table table;
    table_begin(&table, 3, 1);
    EXPECT(&table, "title\na      1  2\n\n", "title", "", "", "a", "1", "2", "", "", "");
}

TEST(a_column_can_be_wider_than_its_cells) {
    struct table table;
    table_begin(&table, 2, 1);
    table.widths[0] = 4;
    table.widths[1] = 3;
    EXPECT(&table, "a       1\n", "a", "1");
}

TEST(a_cell_cannot_control_the_terminal) {
    struct table table;
    table_begin(&table, 2, 2);
    EXPECT(&table, "\\x1b[2J  1\nb        2\n", "\x1b[2J", "1", "b", "2");
}
