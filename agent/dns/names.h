/* The names of members and services in DNS, below the agent's domain:
 *
 *     db-1.node            a member by its name, which may contain dots
 *     0a000005.addr        a member or an instance by its IP address; 32 digits for IPv6
 *     8081.0a000005.addr   the same: the target of an SRV record, if several instances share the address
 *     web.service          the instances of a service; also _web._tcp.service and _web._tcp
 *     canary.web.service   the instances with a tag, which may contain dots; also _web._canary.service and _web._canary
 *     db.leader            the leader of an election; also _db._tcp.leader
 *
 * As in Consul, the agent's own datacenter may stand before the domain: web.service.dc1.
 *
 * A *key* is such a name in lower case and without the domain, in the form that the directory lists. */
#ifndef SELKIE_AGENT_DNS_NAMES_H
#define SELKIE_AGENT_DNS_NAMES_H

#include "agent/dns/message.h"
#include "selkie/node.h"

enum name_kind {
    NAME_FOREIGN,           /* outside our zone */
    NAME_DOMAIN,            /* the domain itself */
    NAME_SERVER,            /* ns.selkie, which stands for this agent */
    NAME_EMPTY_NONTERMINAL, /* node.selkie and the like: they exist, but have no records */
    NAME_MEMBER,            /* by name or address */
    NAME_SERVICE,
    NAME_LEADER,
    NAME_ADDRESS, /* 5.0.0.10.in-addr.arpa: a reverse lookup. We are authoritative only for members' addresses */
    NAME_MISSING  /* another name below the domain */
};

/* What the name of a query means. */
struct name {
    enum name_kind kind;
    char key[DNS_NAME_SIZE]; /* MEMBER, SERVICE, ADDRESS: the key. LEADER: the name of the election */
    char tag[DNS_NAME_SIZE]; /* SERVICE: the tag that instances must have, or "" */
};

/* Classifies the name of a query. All texts are in lower case, without a final dot. */
void names_read(struct name *name, const char *text, const char *domain, const char *datacenter);

/* Writes 0a000005.addr. */
void names_by_address(const struct selkie_inet *address, char key[DNS_NAME_SIZE]);

/* Writes db-1.node. Returns false if the name cannot appear in a query. */
bool names_by_name(const char *name, char key[DNS_NAME_SIZE]);

/* Writes the key of the members whose keys are below this one: db.eu.node is below eu.node. No query leads to it. */
void names_below(const char *parent, char key[DNS_NAME_SIZE]);

/* Writes web.service. */
void names_by_service(const char *service, char key[DNS_NAME_SIZE]);

#endif
