/* Superseded by selkie/election.h. The calls of the unnamed election are in selkie/deprecated_node.h. */
#ifndef SELKIE_LEADER_H
#define SELKIE_LEADER_H

#include "selkie/deprecated_node.h"

#endif
