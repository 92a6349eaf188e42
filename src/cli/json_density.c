#include "cli/json_density.h"

/* `{"key":"a","value":""},` in an export has 7 units in 23 bytes. */
enum { FREE_UNITS = 1 << 18, BYTES_PER_UNIT = 3 };

size_t json_units_max(size_t size) {
    return FREE_UNITS + size / BYTES_PER_UNIT;
}

bool json_is_too_dense(const char *text, size_t size) {
    const size_t limit = json_units_max(size);
    size_t units = 0;
    bool is_in_string = false;
    for (size_t i = 0; i < size && units <= limit; i++) {
        if (text[i] == '"') {
            is_in_string = !is_in_string;
        } else if (is_in_string) {
            i += text[i] == '\\';
        } else if (text[i] == '{' || text[i] == '[') {
            units += text[i] == '{' ? JSON_OBJECT_UNITS : JSON_ARRAY_UNITS;
        } else {
            units += text[i] == ',' || text[i] == ':';
        }
    }
    return units > limit;
}
