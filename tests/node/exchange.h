/* The cluster of ledger.h, in which member 0 also makes numbered requests. The test fails if a request ends twice or
 * after its deadline, or if a process receives it twice. */
#ifndef EXCHANGE_H
#define EXCHANGE_H

#include "ledger.h"

enum { EXCHANGE_REQUESTS = 2000, STILL_OPEN = 1 };

extern struct exchange {
    uint32_t count; /* requests are numbered from 1 */
    struct exchange_request {
        uint64_t id, deadline;
        int error; /* STILL_OPEN, or that of its response */
        struct selkie_inet responder;
        char text[32]; /* the start of the response */
        size_t size;
    } requests[EXCHANGE_REQUESTS + 1];
    struct exchange_process {
        bool is_slow;   /* it responds only in exchange_respond. Otherwise it echoes each request at once */
        bool is_absent; /* the next process has no handler */
        uint32_t count, cancelled;
        struct selkie_node_message received[EXCHANGE_REQUESTS + 1]; /* by number; the ID is 0 if it never arrived */
    } processes[LEDGER_MEMBERS];
    void (*on_response)(const struct selkie_node_response *response);
} exchange;

/* Like ledger_init and ledger_restart. */
void exchange_init(unsigned members);
void exchange_restart(unsigned member);

/* Make the next request, with this payload. They return the error. */
int exchange_ask(unsigned to, const void *payload, size_t size, uint64_t timeout_us);
int exchange_ask_owner(uint32_t key, uint64_t timeout_us);

/* Lets a slow process respond to a request. */
int exchange_respond(unsigned member, uint32_t number, int error, const char *text);

#endif
