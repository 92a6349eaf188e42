/* The names of members and services in DNS, below the domain `selkie`:
 *
 *     db-1.node        a member by its name, which may contain dots
 *     0a000005.addr    the same by its IP address, which every member has; 32 digits for IPv6
 *     web.service      the members with this service; also _web._tcp.service
 *
 * Names are in lower case here, and without the domain. */
#ifndef SELKIE_AGENT_DNS_NAMES_H
#define SELKIE_AGENT_DNS_NAMES_H

#include "agent/dns/message.h"
#include "selkie/node.h"

#define DNS_DOMAIN "selkie"

enum name_kind {
    NAME_FOREIGN,           /* outside our zone */
    NAME_DOMAIN,            /* `selkie` itself */
    NAME_SERVER,            /* ns.selkie, which stands for this agent */
    NAME_EMPTY_NONTERMINAL, /* node.selkie and the like: they exist, but have no records */
    NAME_MEMBER,            /* by name or address */
    NAME_SERVICE,           /* members with a service */
    NAME_ADDRESS, /* 5.0.0.10.in-addr.arpa: a reverse lookup. We are authoritative only for members' addresses */
    NAME_MISSING  /* another name below `selkie` */
};

/* Classifies the name of a query. For the kinds MEMBER, SERVICE and ADDRESS, it sets `key` to the name under which the
 * directory lists the members. */
enum name_kind names_read(const char *name, char key[DNS_NAME_SIZE]);

/* Writes 0a000005.addr. */
void names_by_address(const struct selkie_inet *address, char key[DNS_NAME_SIZE]);

/* Writes 5.0.0.10.in-addr.arpa, the name for a reverse lookup of this address. */
void names_reversed(const struct selkie_inet *address, char key[DNS_NAME_SIZE]);

/* Writes db-1.node. Returns false if the name cannot appear in a query. */
bool names_by_name(const char *name, char key[DNS_NAME_SIZE]);

/* Writes web.service. */
void names_by_service(const char *service, char key[DNS_NAME_SIZE]);

/* Returns true if resolvers and programs accept this member name as a host name: letters, digits, hyphens and
 * underscores, with single dots between them. */
bool names_is_host(const char *name);

#endif
