#include "stores.h"

#include <string.h>

struct selkie_thread_options store_options(const char *seeds, const char *file) {
    struct selkie_thread_options options = options_with(seeds);
    options.kv_size = SELKIE_KV_SIZE_DEFAULT;
    options.kv_path = file;
    return options;
}

selkie_thread *start_store(const char *seeds, const char *file) {
    struct selkie_thread_options options = store_options(seeds, file);
    return start_with(&options);
}

struct selkie_kv_entry entry_with(const char *key, const char *value) {
    return (struct selkie_kv_entry){
        .struct_size = sizeof(struct selkie_kv_entry), .key = key, .value = value, .value_size = strlen(value)};
}

void set(selkie_thread *thread, const char *key, const char *value) {
    struct selkie_kv_entry entry = entry_with(key, value);
    assert_int_equal(selkie_thread_kv_set(thread, &entry, NULL), 0);
}

void store(selkie_thread *thread, const char *key, const char *value) {
    set(thread, key, value);
    assert_int_equal(selkie_thread_kv_wait(thread, DEADLINE), 0);
}

void assert_value(selkie_thread *thread, const char *key, const char *value) {
    struct selkie_kv_entry *entry;
    assert_int_equal(selkie_thread_kv_get(thread, key, &entry), 0);
    assert_string_equal(entry != NULL ? entry->value : "(none)", value != NULL ? value : "(none)");
    selkie_kv_entry_free(entry);
}

void stop(selkie_thread *thread) {
    (void)selkie_thread_stop(thread, ENOUGH);
}
