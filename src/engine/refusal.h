/* Handles a refusal: a member's machine reported that no process listens on its port (ICMP port unreachable). */
#ifndef SELKIE_ENGINE_REFUSAL_H
#define SELKIE_ENGINE_REFUSAL_H

#include "engine/identity.h"

/* Implements selkie_unreachable. The refusal counts as a failed probe of this member (P6.18). */
void refusal_received(selkie *engine, const void *identity);

#endif
