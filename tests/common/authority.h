/* Numbered authorities for tests, and what they issue. The same arguments give the same bytes. */
#ifndef AUTHORITY_H
#define AUTHORITY_H

#include "selkie/node.h"

/* Each result is valid until the next call of the same function. */
const unsigned char *authority_secret(unsigned authority);
const char *authority_line(unsigned authority);
const char *authority_credential(unsigned authority, const char *name, const char *rights, uint64_t serial);
const char *authority_revocation(unsigned authority, const char *name, uint64_t before);

#endif
