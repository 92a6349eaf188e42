/* What member data says about elections. The section SECTION_ELECTIONS has one *entry* for each election in which the
 * member votes. The unnamed election has its flags and term before the sections (members/tags.h), and its entry
 * is optional. P36.1 and P36.28 have the format. */
#ifndef SELKIE_NODE_LEADER_ENTRY_H
#define SELKIE_NODE_LEADER_ENTRY_H

#include "selkie/bytes.h"
#include "selkie/node.h"

enum { ELECTION_NAME_SIZE = SELKIE_NODE_ELECTION_NAME_MAX + 1 };

struct voter_entry {
    const char *name;    /* of the election */
    const char *service; /* "": none */
    bool is_voter;       /* if not, the fields below are zero */
    bool is_candidate;
    uint8_t priority;
    uint32_t quorum; /* 0: none, or not published */
    uint64_t term;   /* in which it leads; 0: it does not */
};

/* Returns true for "", and for a DNS label in lower case. */
bool entry_is_name(const char *name);

/* Reads the next entry of a section. Returns false at its end, or at an entry that is not valid. The strings point into
 * the section. */
bool entry_next(struct selkie_reader *section, struct voter_entry *entry);

/* Returns the entry of an election in member data, which may be NULL. */
struct voter_entry entry_find(const void *data, size_t size, const char *name);

void entry_put(struct selkie_writer *section, const struct voter_entry *entry);

#endif
