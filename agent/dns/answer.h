/* Builds the response to a DNS query, as a function of the query, the members and the client. */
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

extern const char *const dns_result_names[]; /* in the order of enum dns_result */

/* The result of a query, for metrics. */
enum dns_result {
    DNS_WAS_ANSWERED,
    DNS_WAS_EMPTY,   /* the name has no records of this type */
    DNS_WAS_MISSING, /* there is no such name */
    DNS_WAS_REFUSED, /* we are not authoritative for the name or class */
    DNS_WAS_INVALID,
    DNS_WAS_NOT_READY, /* the answer is not known yet: SERVFAIL, so that clients keep what they have, or ask elsewhere */
    DNS_RESULTS
};

/* Returns the member that leads an election, or its instance if the election has a service. NULL: nobody leads. */
typedef const struct listing *leader_finder(const struct directory *directory, const char *election);

struct dns_responder {
    const struct dns_settings *settings;
    struct directory directory;
    leader_finder *find_leader;
    bool is_revoked;                  /* the directory is no longer updated */
    bool is_joining;                  /* the directory may still lack members */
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

/* Builds the response to a message. */
void dns_answer(struct dns_responder *responder, const struct dns_client *client, const void *bytes, size_t size,
                struct dns_reply *reply);

#endif
