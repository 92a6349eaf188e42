/* Keeps the home of address_choice.h in the snapshot's note for the host: a kind, an IP address, a port and a
 * prefix length (P33.17).
 *
 * A change of the note needs no snapshot of its own. A move stores a snapshot, and until the node moves, its former
 * address serves as the home. */
#ifndef SELKIE_UV_HOME_NOTE_H
#define SELKIE_UV_HOME_NOTE_H

#include "uv/address_choice.h"

enum { HOME_NOTE_SIZE = 1 + SELKIE_INET_ADDR_SIZE + 1 };

void home_note_write(uint8_t note[HOME_NOTE_SIZE], const struct address_choice *choice);

/* `former` is the node's address in the snapshot, or NULL. */
struct home home_note_read(const uint8_t note[HOME_NOTE_SIZE], const struct selkie_inet *former);

#endif
