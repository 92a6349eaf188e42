/* The invariants about the instances of failed members, by the rules of docs/protocol/rotation.md. They apply in all
 * phases. Their preconditions come from the node's reports (silences.h), and from the instances that an agent lists.
 *
 *   only-cuts-are-kept  An agent keeps no instance of a member that cannot be doubtful. So it keeps nothing of a crash
 *                       beside machines that all answer or have been back for 10 s, nothing in a cluster of two, and
 *                       nothing after dns-keep-failed once another machine has answered.
 *   cuts-are-kept       An agent keeps each passing instance of a member that must be doubtful, unless the service has
 *                       a passing instance on an alive member, is strict, or may have had a takeover.
 *   no-guessed-primary  An agent keeps no instance of a service that has had a takeover since the member fell silent.
 *                       If DNS would return only one instance, a kept one, and another member that must be doubtful has
 *                       an instance that is not draining, it answers SERVFAIL. readers-agree checks that it returns the
 *                       instance if no such member can be doubtful. */
#ifndef DISCOVERY_SWARM_CHECK_KEEPING_H
#define DISCOVERY_SWARM_CHECK_KEEPING_H

#include "state.h"

void keeping_check_process(struct process *reader);

/* Returns true if the reader keeps any instance of the member. */
bool keeping_has_kept_instance(const struct process *reader, const struct catalog_member *member);

#endif
