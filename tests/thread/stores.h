/* Nodes in threads that have a store, for the tests. */
#ifndef SELKIE_TESTS_THREAD_STORES_H
#define SELKIE_TESTS_THREAD_STORES_H

#include "nodes.h"

struct selkie_thread_options store_options(const char *seeds, const char *file);

selkie_thread *start_store(const char *seeds, const char *file);

struct selkie_kv_entry entry_with(const char *key, const char *value);

void set(selkie_thread *thread, const char *key, const char *value);

/* Sets the key, and waits until the write is confirmed. */
void store(selkie_thread *thread, const char *key, const char *value);

/* A value of NULL means that the key must not exist. */
void assert_value(selkie_thread *thread, const char *key, const char *value);

void stop(selkie_thread *thread);

#endif
