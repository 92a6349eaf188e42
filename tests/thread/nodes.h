/* Nodes in threads on loopback, for the tests. */
#ifndef SELKIE_TESTS_THREAD_NODES_H
#define SELKIE_TESTS_THREAD_NODES_H

#include "selkie/thread.h"

#include "common/test.h"

#define DEADLINE SELKIE_S(60)
#define ENOUGH SELKIE_S(10) /* to leave */

struct pair {
    selkie_thread *first, *second;
};

struct selkie_thread_options options_with(const char *seeds);

selkie_thread *start_with(const struct selkie_thread_options *options);

selkie_thread *start(const char *seeds);

/* Writes the address of a node. */
const char *address_of(selkie_thread *thread, char text[SELKIE_INET_TEXT_SIZE]);

/* Returns the next notification of this kind, and frees all before it. */
struct selkie_thread_notification *await(selkie_thread *thread, enum selkie_thread_notification_kind kind);

void await_change(selkie_thread *thread, enum selkie_node_change change);

void await_log(selkie_thread *thread, const char *text);

struct pair start_pair(void);

void stop_pair(struct pair pair);

struct selkie_node_message message_with(const char *name, const char *text);

struct selkie_inet inet_of(selkie_thread *thread);

/* A member that has just joined may not have announced yet that it accepts messages. */
void send_to(selkie_thread *from, selkie_thread *to, const struct selkie_node_message *message);

#endif
