/* POSIX ACLs for the tests of files. */
#ifndef UV_ACL_H
#define UV_ACL_H

#include <stdint.h>
#include <sys/xattr.h>

#define ACCESS_ACL "system.posix_acl_access"

enum { READ = 4, WRITE = 2 };

/* As Linux stores it. */
struct acl {
    uint32_t version;
    struct acl_entry {
        uint16_t tag, rights;
        uint32_t id;
    } owner, user, group, mask, others;
};

/* One user may read and write, so the group bits of the mode are 6. It is our user, whom each user namespace has. */
struct acl set_acl(const char *name, const char *attribute, uint16_t group_rights);

#endif
