/* Lists of rights, such as `service:web-*,store-read`. A pattern is a literal, or a prefix and `*`. */
#ifndef SELKIE_AGENT_BASE_RIGHTS_H
#define SELKIE_AGENT_BASE_RIGHTS_H

#include "cli/error.h"

enum { RIGHTS_SIZE = 401 };

enum right { RIGHT_SERVICE, RIGHT_STORE_READ };

/* Checks a list that a person wrote: it fits into RIGHTS_SIZE, and all its rights are known and well-formed. */
bool rights_validate(const char *rights, struct error *error);

/* Returns true if the list grants the right for `subject`, or with NULL for at least one subject. The list need not be
 * valid: an unknown right grants nothing. */
bool rights_allow(const char *rights, enum right right, const char *subject);

#endif
