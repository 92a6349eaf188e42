/* What a node remembers about the terms of an election, so that they only rise (P36.11). The snapshot keeps `highest`
 * and `floor`.
 *
 * The two differ because a campaign can fail. Its term is used up and raises the floor, but nobody led in it, so it
 * must not depose the leader. */
#ifndef SELKIE_NODE_LEADER_TERMS_H
#define SELKIE_NODE_LEADER_TERMS_H

#include "selkie/node.h"

struct election;

struct terms {
    uint64_t highest;       /* the highest term in which a member has led. A leader with a lower term is stale */
    uint64_t floor;         /* a new campaign needs a term above this. At least `highest` */
    uint64_t given, stored; /* the floor in the latest snapshot that the host has been given, and has stored */
};

/* Returns the wall-clock time as a term. */
uint64_t terms_wall_clock(const selkie_node *node);

/* Sets the *clock floor*: the wall-clock time of this node's start, as a term. It keeps terms rising even if the
 * snapshot was lost. */
void terms_init(selkie_node *node);

/* An election with this floor is dropped from the list. Every election that is added later starts with at least that
 * floor, because it may be the dropped election again. With a credential, the floor is capped at the wall-clock
 * time. */
void terms_forget(selkie_node *node, uint64_t floor);

/* A member leads or has led in this term. */
void terms_note_leader(selkie_node *node, struct election *election, uint64_t term);

void terms_raise_floor(selkie_node *node, struct election *election, uint64_t term);

/* Returns the election's floor, or the clock floor if that is higher. */
uint64_t terms_floor(const selkie_node *node, const struct election *election);

/* Returns the term for a new campaign of this node, or 0 if the terms are used up. */
uint64_t terms_next(const selkie_node *node, const struct election *election);

#endif
