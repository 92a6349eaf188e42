#include "cli/json_density.h"

/* A unit is about 80 bytes of jansson's memory. `{"key":"a","value":""},` in an export has 7 units in 23 bytes. */
enum { OBJECT_UNITS = 3, ARRAY_UNITS = 2, FREE_UNITS = 1 << 18, BYTES_PER_UNIT = 3 };

bool json_is_too_dense(const char *text, size_t size) {
    const size_t limit = FREE_UNITS + size / BYTES_PER_UNIT;
    size_t units = 0;
    bool is_in_string = false;
    for (size_t i = 0; i < size && units <= limit; i++) {
        if (text[i] == '"') {
            is_in_string = !is_in_string;
        } else if (is_in_string) {
            i += text[i] == '\\';
        } else if (text[i] == '{' || text[i] == '[') {
            units += text[i] == '{' ? OBJECT_UNITS : ARRAY_UNITS;
        } else {
            units += text[i] == ',' || text[i] == ':';
        }
    }
    return units > limit;
}
