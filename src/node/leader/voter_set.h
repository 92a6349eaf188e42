/* The voter set of an election: whose votes a leader needs (P36.47 to P36.52). This file has the data, and the rules
 * that need nothing else. own_record.h exchanges the set, grants.h counts a round against it, and reconfigure.h changes
 * it.
 *
 * A *voter ID* is a random number that a voter keeps until it stops on purpose. A *seat* has the name and the ID of a
 * voter. It is *held* until that ID stops, and then *stopped*. */
#ifndef SELKIE_NODE_LEADER_VOTER_SET_H
#define SELKIE_NODE_LEADER_VOTER_SET_H

#include "selkie/node.h"

enum { SEATS_MAX = 13 }; /* a request with two full lists fits into the smallest datagram */

struct seat_name {
    uint32_t hash;     /* its lowest bit is 0 */
    bool is_stateless; /* a program without a snapshot */
};

struct seat {
    struct seat_name name;
    uint32_t id;      /* 0: the leader has added the seat as stopped */
    uint64_t free_at; /* when the last vote of its ID has expired. NEVER: it is held */
};

struct seat_list {
    uint32_t count;
    struct seat seats[SEATS_MAX]; /* the first breaks a tie */
};

#define FOR_EACH_SEAT(list, seat)                                                                                      \
    for (typeof(&(list)->seats[0]) seat = (list)->seats; seat < (list)->seats + (list)->count; seat++)

struct voter_set {
    uint64_t term; /* this and `number` are the version. 0: there is no set */
    uint32_t number;
    struct seat_list current, next; /* `next` is empty except during a change */
};

/* What a voter adds to its requests and replies, and stores in its snapshot. */
struct voter_record {
    bool is_present; /* false: the payload has no record, and all fields are zero */
    bool is_stored;  /* the voter's snapshot has this set */
    uint32_t id;
    uint32_t stopped_id; /* the ID that the voter has stopped last; 0: none */
    uint64_t stopped_free_at;
    uint64_t floor;
    struct voter_set set;
};

/* Returns the name of the member with this data and address. */
struct seat_name seat_name_of(const void *data, size_t size, const struct selkie_inet *address, bool is_stateless);

bool seat_is_held(const struct seat *seat);

/* Returns the seat with this ID, or NULL. */
const struct seat *seat_list_find(const struct seat_list *list, uint32_t id);
const struct seat *voter_set_find(const struct voter_set *set, uint32_t id);

bool seat_list_has_name(const struct seat_list *list, struct seat_name name);
uint32_t seat_list_count_held(const struct seat_list *list);
bool voter_set_has_held_seat(const struct voter_set *set);
bool voter_set_is_newer(const struct voter_set *one, const struct voter_set *other);

/* Marks the seats of this ID as stopped, or shortens their wait. Returns true if one was held. */
bool voter_set_mark_stopped(struct voter_set *set, uint32_t id, uint64_t free_at);

/* Keeps the newer set in *own, with the stops of both. Returns true if *own has got a new version or a new stop. */
bool voter_set_merge(struct voter_set *own, const struct voter_set *other);

/* ---- Counting ---- */

/* A voter that has granted a request. */
struct supporter {
    struct seat_name name;
    uint32_t id;              /* 0: not known */
    uint32_t stopped_id;      /* as in its record */
    bool stopped_while_bound; /* the ID has stopped while it was bound to us. It takes no seat, and needs no wait */
};

enum { SUPPORTERS_MAX = 32 };

_Static_assert(SUPPORTERS_MAX > 2 * SEATS_MAX, "the holders of both lists leave space for new voters");

struct support {
    uint64_t now;
    uint32_t quorum;
    bool has_returned; /* the candidate has a stopped ID, and no voter has stopped since its return */
    uint32_t count;
    struct supporter supporters[SUPPORTERS_MAX];
};

/* P36.52. Does not check that the supporters are as many as the quorum. */
bool voter_set_is_satisfied(const struct voter_set *set, const struct support *support);

/* Returns the seats for lack of which the supporters do not satisfy the set. If there are more than a list takes, the
 * rest appear once these are dropped. */
struct seat_list voter_set_find_lacking(const struct voter_set *set, const struct support *support);

#endif
