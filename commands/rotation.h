/* What commands share that take instances of this machine out of rotation, or put them back. Deadlines are times of
 * selkie_clock_us, and the functions that wait return an exit status. */
#ifndef SELKIE_COMMANDS_ROTATION_H
#define SELKIE_COMMANDS_ROTATION_H

#include "commands/client.h"

/* Returns the names of the services that have a passing instance on this machine, as an object whose keys are in lower
 * case. The caller frees it. On error, it returns NULL and sets *code. */
json_t *rotation_passing_services(const struct client_options *options, int *code, struct error *error);

/* Returns the live members at the agent's IP address, including the agent, or none on error. The caller frees them. */
json_t *rotation_local_members(const struct client_options *options);

/* Adds the services that have a passing instance in a program among those members. */
void rotation_add_services_of_programs(const json_t *local, json_t *names);

/* Warns on standard error of those services if maintenance does not drain them, because of a second agent. */
void rotation_warn_of_undrained_programs(const json_t *local);

/* Warns on standard error of each service in `before`, a result of rotation_passing_services, that now has no
 * passing instance anywhere. An isolated agent cannot tell, so there is no warning. */
void rotation_warn_of_last(const struct client_options *options, json_t *before);

/* Waits for the agent to write its snapshot, if it has one, and warns on standard error if that fails. Otherwise it
 * warns of `problem`, which the agent has reported for another file, unless that is "". */
void rotation_warn_if_not_stored(const struct client_options *options, const char *problem, uint64_t deadline_us);

/* Waits until the instances that NAME[:[ADDRESS:]PORT] selects pass their health checks. NULL selects all instances
 * that are neither drained nor in maintenance. */
int rotation_wait_until_healthy(const struct client_options *options, const char *instances, uint64_t deadline_us,
                                struct error *error);

/* Waits until all members have the latest state of this member. An isolated agent must find its cluster first. */
int rotation_wait_until_known(const struct client_options *options, uint64_t deadline_us, struct error *error);

/* Check the conditions of those two waits once, for a command that has changed nothing. */
bool rotation_check_healthy(const struct client_options *options, struct error *error);
bool rotation_check_known(const struct client_options *options, struct error *error);

/* Waits until all members have the records of the selected instances, which member data does not show. */
int rotation_wait_for_records(const struct client_options *options, const char *instances, uint64_t deadline_us,
                              struct error *error);

#endif
