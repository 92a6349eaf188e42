/* Builds the response to a DNS query, as a function of the query, the catalog and the client. It does no I/O. */
#ifndef SELKIE_AGENT_DNS_ANSWER_H
#define SELKIE_AGENT_DNS_ANSWER_H

#include "agent/dns/directory.h"
#include "agent/dns/hosts.h"
#include "agent/dns/message.h"
#include "agent/dns/networks.h"
#include "agent/settings/dns.h"

/* The client of a query, and its transport. */
struct dns_client {
    bool is_local; /* it runs on this machine */
    bool uses_tcp;
    bool can_wait; /* see dns_asked */
    struct selkie_inet from;
    struct selkie_inet at; /* the local address that the query was sent to */
};

struct dns_responder {
    const struct dns_settings *settings;
    const char *datacenter; /* names may have it before the domain, as in Consul; "": none */
    struct directory directory;
    const struct catalog_view *view;
    bool (*find_election)(const selkie_node *node, const char *name, struct selkie_node_election *election);
    struct selkie_inet local_address; /* where programs on this machine reach this member */
    struct networks networks;
    struct host_list hosts;
};

struct dns_reply {
    uint8_t bytes[DNS_ANSWER_MAX];
    size_t size; /* 0: send no response */
    enum dns_result result;
    struct directory_entry *failing; /* a service whose instances are all failing; NULL: none */
    struct directory_entry *kept;    /* a service whose answer has instances of failed members; NULL: none */
    bool is_capped;                  /* records were left out because the client has a public address */
};

/* The callback of the UDP and TCP servers for each message. The reply is valid until the next call. It may
 * return NULL if the client can wait, and is then called again for this message. */
typedef const struct dns_reply *dns_asked(void *context, const struct dns_client *client, const void *bytes,
                                          size_t size);

/* Returns true for a client on this machine: its address is loopback, or the address that it queried. */
bool dns_is_local(const struct selkie_inet *from, const struct selkie_inet *at);

/* The responder follows the catalog from now on. The catalog, the node and the settings must outlive it. */
void dns_responder_init(struct dns_responder *responder, struct catalog *catalog, const selkie_node *node,
                        const struct dns_settings *settings, uint64_t seed);
void dns_responder_free(struct dns_responder *responder);

/* Returns true while the catalog waits for the other members, or for their data. */
bool dns_awaits_members(const struct dns_responder *responder);

/* Builds the response to a message. Call catalog_update and set hosts.now_ms first. */
void dns_answer(struct dns_responder *responder, const struct dns_client *client, const void *bytes, size_t size,
                struct dns_reply *reply);

#endif
