/* Writes DNS queries, and reads responses as text. It shares no code with the agent. */
#ifndef DIG_H
#define DIG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { DIG_QUESTION_SIZE = 600, DIG_TEXT_SIZE = 400000 };

/* Write a question, with dots between the labels; \1 stands for one that belongs to a label. `udp_size`: that of EDNS;
 * 0: without. Returns its size. */
size_t dig_ask(uint8_t question[DIG_QUESTION_SIZE], const char *name, unsigned type, unsigned udp_size);

/* Write an answer as text. The first line has the code, and "cut" if records are missing. A line for each record
 * follows; those of other sections than the first begin with "authority" or "additional":
 *
 *     NOERROR
 *     _web._tcp.service.selkie SRV 1 1 8080 web-1.node.selkie
 *     additional web-1.node.selkie A 10.0.0.1
 *
 * A TTL other than 0 follows the name, as in "ttl 5". Returns false if the message is damaged. */
bool dig_read(char text[DIG_TEXT_SIZE], const uint8_t *answer, size_t size);

#endif
