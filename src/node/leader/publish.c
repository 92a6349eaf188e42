#include "node/leader/publish.h"

#include "node/core/state.h"
#include "node/leader/voters.h"

#define PUBLISH_RETRY_US SELKIE_MS(250)

/* The other members learn of a term after our host has. */
static struct published_entry current_entry(const selkie_node *node, const struct election *election) {
    uint64_t term = view_own_term(election, node->now);
    return (struct published_entry){.is_voter = election->is_voter || election->settings.is_voter,
                                    .is_candidate = eligibility_of(election, node->now) == SELKIE_CANDIDACY_CANDIDATE,
                                    .term = term == election->told.term ? term : 0};
}

static int write_entries(selkie_node *node, bool with_unnamed) {
    unsigned char bytes[SELKIE_DATA_MAX];
    struct selkie_writer writer = {bytes, sizeof bytes, false};
    FOR_EACH_ELECTION(node, election) {
        const struct published_entry current = current_entry(node, election);
        if (current.is_voter && (with_unnamed || election != &node->leader.unnamed)) {
            entry_put(&writer, &(struct voter_entry){.name = election->name,
                                                     .service = election->settings.service,
                                                     .is_candidate = current.is_candidate,
                                                     .priority = election->settings.priority,
                                                     .quorum = election->settings.quorum,
                                                     .term = current.term});
        }
    }
    if (writer.failed) {
        return SELKIE_NODE_E_TOO_LARGE;
    }
    const struct selkie_reader before = tags_read_section(node->tags.data, node->tags.size, SECTION_ELECTIONS);
    size_t size = sizeof bytes - writer.left;
    if (size == before.left && (size == 0 || memcmp(bytes, before.next, size) == 0)) {
        return 0;
    }
    node->leader.publisher.must_gossip = true;
    return tags_set_section(node, SECTION_ELECTIONS, bytes, size);
}

/* Programs that call selkie_node_set_can_lead may have left no space for an entry. So it appears only to say that this
 * node is no candidate, and only if it fits: without it, the others merely wait for our turn. */
static int write_section(selkie_node *node) {
    const struct election *unnamed = &node->leader.unnamed;
    if (!unnamed->settings.is_implicit) {
        return write_entries(node, true);
    }
    if (current_entry(node, unnamed).is_candidate) {
        return write_entries(node, false);
    }
    int error = write_entries(node, true);
    return error == SELKIE_NODE_E_TOO_LARGE ? write_entries(node, false) : error;
}

static int write_unnamed_term(selkie_node *node) {
    const struct published_entry current = current_entry(node, &node->leader.unnamed);
    if (current.is_voter == node->tags.candidacy.can_lead && current.term == node->tags.candidacy.term) {
        return 0;
    }
    node->leader.publisher.must_gossip = true;
    return tags_set_candidacy(node, current.is_voter, current.term);
}

int publish_entries(selkie_node *node) {
    int error = write_unnamed_term(node);
    if (error == 0) {
        error = write_section(node);
    }
    node->leader.publisher.is_incomplete = error != 0;
    if (error == 0) {
        FOR_EACH_ELECTION(node, election) {
            election->published = current_entry(node, election);
        }
    }
    return error;
}

static bool has_unpublished_changes(selkie_node *node) {
    FOR_EACH_ELECTION(node, election) {
        const struct published_entry current = current_entry(node, election), *published = &election->published;
        if (current.is_voter != published->is_voter || current.is_candidate != published->is_candidate ||
            current.term != published->term) {
            return true;
        }
    }
    return node->leader.publisher.is_incomplete;
}

void publish_changes(selkie_node *node) {
    struct publisher *publisher = &node->leader.publisher;
    bool delays_farewell = node_is_leaving(node) && !node_has_said_farewell(node);
    if (has_unpublished_changes(node) && (voters_is_member(node) || delays_farewell)) {
        if (node->now >= publisher->retry_at && publish_entries(node) != 0) {
            problem_report(node, PROBLEM_MEMORY, NULL, "the other members learn late who leads");
            publisher->retry_at = node->now + PUBLISH_RETRY_US;
        }
        if (node->now < publisher->retry_at) {
            node_lower_deadline(node, DEADLINE_LEADER, publisher->retry_at);
        }
    }
    if (publisher->must_gossip) {
        publisher->must_gossip = false;
        node_check(node, selkie_gossip(node->engine));
    }
}
