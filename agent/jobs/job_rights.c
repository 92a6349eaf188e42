#include "agent/jobs/job_rights.h"

#include "selkie/credential.h"
#include "selkie/owners.h"
#include "selkie/private/members.h"

#include <string.h>

/* False for programs, for members that are down or revoked, and for those without any right `job:`. */
static bool could_own_jobs(const selkie_node *node, const struct selkie_node_member *member) {
    struct selkie_node_member without_weight = *member;
    without_weight.tags = "";
    return selkie_node_can_own_jobs(node, &without_weight, NULL);
}

/* Overwrites the commas of the list. */
static void add_job_names(json_t *names, char *list) {
    static const char prefix[] = "job:";
    char *rest;
    for (char *right = strtok_r(list, ",", &rest); right != NULL; right = strtok_r(NULL, ",", &rest)) {
        if (strncmp(right, prefix, strlen(prefix)) == 0) {
            (void)json_object_set_new_nocheck(names, right + strlen(prefix), json_true());
        }
    }
}

static void add_member_rights(struct job_rights *rights, const selkie_node *node, const struct selkie_inet *address) {
    struct selkie_credential_info info;
    const bool has_certificate = selkie_node_find_credential(node, address, &info) && info.name[0] != '\0';
    if (!has_certificate || selkie_rights_allow(info.rights, "job:*")) {
        rights->allows_all = true;
        return;
    }
    add_job_names(rights->names, info.rights);
}

static bool is_absent(const selkie_node *node, const struct selkie_node_member *member) {
    return member->status == SELKIE_MEMBER_FAILED || selkie_node_is_expected_back(node, &member->address, NULL);
}

enum counted_members { LIVE_MEMBERS, LIVE_AND_ABSENT_MEMBERS };

static struct job_rights read_rights(const selkie_node *node, enum counted_members counted) {
    struct job_rights rights = {.names = json_object()};
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    while (!rights.allows_all && selkie_node_next(node, &cursor, &member)) {
        if (counted == LIVE_AND_ABSENT_MEMBERS && is_absent(node, &member)) {
            member.status = SELKIE_MEMBER_ALIVE;
        }
        if (could_own_jobs(node, &member)) {
            add_member_rights(&rights, node, &member.address);
        }
    }
    return rights;
}

struct job_rights job_rights_read(const selkie_node *node) {
    return read_rights(node, LIVE_MEMBERS);
}

struct job_rights job_rights_read_with_absent(const selkie_node *node) {
    return read_rights(node, LIVE_AND_ABSENT_MEMBERS);
}

bool job_rights_allow(const struct job_rights *rights, const char *name) {
    return rights->allows_all || json_object_get(rights->names, name) != NULL;
}

void job_rights_free(struct job_rights *rights) {
    json_decref(rights->names);
    rights->names = NULL;
}
