/* Parses addresses and host names as people type them. These functions explain common mistakes; the node rejects
 * whatever else is invalid. */
#ifndef SELKIE_AGENT_BASE_ADDRESS_TEXT_H
#define SELKIE_AGENT_BASE_ADDRESS_TEXT_H

#include "cli/error.h"
#include "selkie/inet.h"

#include <stddef.h>

/* Parses a port, which must be the whole text and not 0. */
bool address_text_read_port(const char *text, uint16_t *port, struct error *error);

/* Checks the port of `10.0.0.5:7946`, if there is one. `min` is 0 if the system may choose the port, otherwise 1. */
bool address_text_check(const char *address, unsigned min, struct error *error);

/* Parses "10.0.0.5", "10.0.0.5:9746", "2001:db8::5", "[2001:db8::5]:9746" or ":9746". `port` is the default port. */
bool address_text_read(const char *given, unsigned port, struct selkie_inet *address, struct error *error);

/* Returns true if the text is this address in any spelling, or its IP address alone. */
bool address_text_matches(const char *text, const struct selkie_inet *address);

/* Returns true if a value of `advertise` is meant as "interface:NAME" or as a range, such as "10.0.0.0/8". */
bool address_text_is_filter(const char *text);
bool address_text_check_filter(const char *text, struct error *error);

/* Writes the IP address without port and brackets. Returns `text`. */
const char *address_text_format_ip(const struct selkie_inet *address, char text[SELKIE_INET_TEXT_SIZE]);

/* Writes HOST:PORT, with brackets around an IPv6 address. Returns `text`. */
const char *address_text_join(char *text, size_t size, const char *host, uint16_t port);

/* Returns the next item of a list of hosts separated by commas or white space, and advances *rest. NULL at the end. */
const char *address_text_next(const char **rest, size_t *length);

/* Returns the item of the list that equals this text, or NULL. */
const char *address_text_find(const char *list, const char *text, size_t length);

/* Validates every item of the list. */
bool address_text_check_seeds(const char *list, struct error *error);

/* Returns the number of items. */
unsigned address_text_count(const char *list);

/* Returns true if resolvers and programs accept this name as a host name: letters, digits, hyphens and underscores, with
 * single dots between them. */
bool address_text_is_host_name(const char *name);

#endif
