/* The text of validate_unit.sh, which the build turns into an array. It has no terminating zero. */
#ifndef SELKIE_COMMANDS_VALIDATE_UNIT_H
#define SELKIE_COMMANDS_VALIDATE_UNIT_H

#include <stddef.h>

extern const unsigned char validate_unit_script[];
extern const size_t validate_unit_script_size;

#endif
