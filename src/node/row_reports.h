/* What selkie's own programs see of the table of members: see selkie/private/members.h. A report spans the
 * members, the credentials and the store, so this is in none of those modules. */
#ifndef SELKIE_NODE_ROW_REPORTS_H
#define SELKIE_NODE_ROW_REPORTS_H

#include "selkie/node.h"

/* Reports the next change of a row. Call it before changes_deliver. Returns false if there is none for now. */
bool row_reports_deliver(selkie_node *node);

#endif
