/* Addresses and names of hosts, as people type them. These functions name common slips, with the rule. The node refuses
 * whatever else makes no sense. */
#ifndef SELKIE_AGENT_SETTINGS_ADDRESS_TEXT_H
#define SELKIE_AGENT_SETTINGS_ADDRESS_TEXT_H

#include "cli/error.h"
#include "selkie/inet.h"

#include <stddef.h>

/* Returns the port of `10.0.0.5:7946` or `[::1]:7946`. NULL: there is none, as in ::1. */
const char *address_text_port(const char *address);

/* Read a port, which is all of the text and not 0. */
bool address_text_read_port(const char *text, uint16_t *port, struct error *error);

/* Check the port of `10.0.0.5:7946`, if there is one. `least`: 0 if the system may choose it, otherwise 1. */
bool address_text_check(const char *address, unsigned least, struct error *error);

/* Read "10.0.0.5", "10.0.0.5:9746", "2001:db8::5", "[2001:db8::5]:9746" or ":9746". `port`: if the text has none. */
bool address_text_read(const char *given, unsigned port, struct selkie_inet *address, struct error *error);

/* Returns the next one of names and addresses with commas or white space between them, and moves *rest behind it. NULL:
 * there is no other. */
const char *address_text_next(const char **rest, size_t *length);

/* Returns the one of them that is this text. NULL: it is not there. */
const char *address_text_find(const char *list, const char *text, size_t length);

/* Check all of them. */
bool address_text_check_seeds(const char *list, struct error *error);

/* Returns how many there are. */
unsigned address_text_count(const char *list);

#endif
