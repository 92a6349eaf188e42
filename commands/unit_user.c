#define _DEFAULT_SOURCE /* initgroups, setgroups */
#include "commands/unit_user.h"

#include "agent/http/control_socket.h"
#include "cli/memory.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* setgroups and initgroups take an int on some systems, and an unsigned type on others. */
#pragma GCC diagnostic ignored "-Wsign-conversion"

#define SHOW_UNIT "systemctl show selkie.service -p User,Group,SupplementaryGroups,AmbientCapabilities 2>/dev/null"

enum { PROPERTIES_SIZE = 8192 };

/* The lines are NAME=VALUE, and each follows a newline. They stay empty if systemd does not answer. */
static void read_properties(char properties[PROPERTIES_SIZE]) {
    FILE *output = popen(SHOW_UNIT, "r"); /* NOLINT(cert-env33-c): a constant command */
    if (output != NULL) {
        properties[0] = '\n';
        properties[1 + fread(properties + 1, 1, PROPERTIES_SIZE - 2, output)] = '\0';
        (void)pclose(output);
    }
}

/* The caller frees the value. */
static char *copy_property(const char *properties, const char *start) {
    const char *line = strstr(properties, start), *value = line != NULL ? line + strlen(start) : "";
    return memory_copy_part(value, strcspn(value, "\n"));
}

static bool add_group(const char *name, struct error *error) {
    gid_t added;
    if (!control_socket_find_group(name, &added, error)) {
        return false;
    }
    const int capacity = getgroups(0, NULL);
    gid_t *groups = memory_zeroed((size_t)(capacity > 0 ? capacity : 0) + 1, sizeof *groups);
    groups[0] = added;
    const int count = getgroups(capacity, groups + 1);
    const bool good = count >= 0 && setgroups(count + 1, groups) == 0;
    if (!good) {
        error_set(error, "cannot join the group %s: %s", name, strerror(errno));
    }
    free(groups);
    return good;
}

/* `group` is "" if the unit names none. Then the user's own `gid` applies. */
static bool set_primary_group(const char *group, const char *user, gid_t gid, struct error *error) {
    if (group[0] != '\0' && !control_socket_find_group(group, &gid, error)) {
        return false;
    }
    if (setgid(gid) != 0 || initgroups(user, gid) != 0) {
        return error_set(error, "%s", strerror(errno));
    }
    return true;
}

static bool set_groups(const char *properties, const char *user, gid_t gid, struct error *error) {
    char *group = copy_property(properties, "\nGroup="), *others = copy_property(properties, "\nSupplementaryGroups=");
    char *rest = NULL;
    bool good = set_primary_group(group, user, gid, error);
    for (char *name = strtok_r(others, " ", &rest); good && name != NULL; name = strtok_r(NULL, " ", &rest)) {
        good = add_group(name, error);
    }
    free(group);
    free(others);
    return good;
}

static bool set_user(const char *properties, const char *name, struct error *error) {
    const bool is_number = name[strspn(name, "0123456789")] == '\0';
    const struct passwd *entry = is_number ? getpwuid((uid_t)strtoul(name, NULL, 10)) : getpwnam(name);
    if (entry == NULL) {
        return error_set(error, "there is no such user");
    }
    const uid_t uid = entry->pw_uid;
    if (!set_groups(properties, entry->pw_name, entry->pw_gid, error)) {
        return false;
    }
    if (setuid(uid) != 0) {
        return error_set(error, "%s", strerror(errno));
    }
    return true;
}

bool unit_user_become(struct unit_user *user, struct error *error) {
    char properties[PROPERTIES_SIZE] = "";
    if (geteuid() == 0 && access("/run/systemd/system", F_OK) == 0) {
        read_properties(properties);
        if (strstr(properties, "\nUser=") == NULL) {
            fputs("selkie validate: warning: `systemctl show` gave no answer, so this checks as root, and not as the "
                  "user of selkie.service\n",
                  stderr);
        }
    }
    char *name = copy_property(properties, "\nUser=");
    snprintf(user->name, sizeof user->name, "%s", name);
    free(name);
    user->binds_any_port = strstr(properties, "cap_net_bind_service") != NULL;
    if (user->name[0] == '\0') {
        return true;
    }
    (void)setenv("RUNTIME_DIRECTORY", "/run/selkie", 1);
    if (access("/var/lib/selkie", F_OK) == 0) { /* otherwise systemd creates it */
        (void)setenv("STATE_DIRECTORY", "/var/lib/selkie", 1);
    }
    return set_user(properties, user->name, error);
}
