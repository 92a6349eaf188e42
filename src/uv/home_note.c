#include "uv/home_note.h"

#include <string.h>

/* A snapshot of version 0.7 or earlier has no note, which reads as zeros. */
enum note_kind { NOTE_GIVEN_ADDRESS = 1, NOTE_HOME = 2, NOTE_INHERITED_HOME = 3 };

enum { PREFIX_OFFSET = 1 + SELKIE_INET_ADDR_SIZE };

void home_note_write(uint8_t note[HOME_NOTE_SIZE], const struct address_choice *choice) {
    if (choice->reason == ADDRESS_GIVEN) {
        note[0] = NOTE_GIVEN_ADDRESS;
    } else {
        note[0] = choice->home.proof == PROOF_INHERITED ? NOTE_INHERITED_HOME : NOTE_HOME;
    }
    memcpy(note + 1, &choice->home.address, SELKIE_INET_ADDR_SIZE);
    note[PREFIX_OFFSET] = (uint8_t)choice->home.prefix_bits;
}

struct home home_note_read(const uint8_t note[HOME_NOTE_SIZE], const struct selkie_inet *former) {
    struct home home = {.proof = PROOF_NONE};
    /* The operator may have removed `advertise` because the address was wrong. */
    if (former == NULL || note[0] == NOTE_GIVEN_ADDRESS) {
        return home;
    }
    memcpy(&home.address, note + 1, SELKIE_INET_ADDR_SIZE);
    home.prefix_bits = note[PREFIX_OFFSET];
    if (selkie_inet_port(&home.address) == 0) {
        home.address = *former;
    }
    if (note[0] != NOTE_HOME) {
        home.proof = PROOF_INHERITED;
    }
    return home;
}
