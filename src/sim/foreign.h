/* Runs a program of the caller as that of a member: struct selkie_sim_program. */
#ifndef SELKIE_SIM_FOREIGN_H
#define SELKIE_SIM_FOREIGN_H

#include "sim/program.h"

extern const struct program foreign_program;

/* Returns a static text if a program lacks a function, otherwise NULL. */
const char *foreign_validate(const struct selkie_sim_program *program);

#endif
