/* The links of a network: latency, loss, duplication and reordering between members. */
#ifndef SELKIE_SIM_LINK_H
#define SELKIE_SIM_LINK_H

#include "selkie/sim.h"
#include "sim/chance.h"

struct link {
    struct selkie_sim_link is;
    struct log_normal log_normal; /* for latency LOG_NORMAL */
};

/* The most specific link that was set applies. */
struct links {
    uint32_t members;
    struct link made;     /* the original link from all to all */
    struct link all;      /* the current link from all to all */
    struct link regional; /* between regions, besides the others; only if has_regional */
    bool has_regional;
    struct link ***rows; /* by sender, then by receiver; the last one of each stands for all. NULL: none is set */
};

const char *link_validate(const struct selkie_sim_link *link); /* a static text, or NULL if the link is valid */

void links_make(struct links *links, uint32_t members, const struct selkie_sim_link *made);
void links_free(struct links *links);
void links_reset(struct links *links); /* back to the original link */

/* SELKIE_SIM_ALL stands for all members. NULL removes a link. */
void links_set(struct links *links, uint32_t from, uint32_t to, const struct selkie_sim_link *link);
const struct link *links_between(const struct links *links, uint32_t from, uint32_t to);

/* Sets the link between regions, or removes it. */
void links_set_regional(struct links *links, const struct selkie_sim_link *link);

/* Draws the latency of a packet. */
uint64_t link_latency(const struct link *link, uint64_t *random);

#endif
