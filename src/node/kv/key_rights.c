#include "node/kv/key_rights.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/fnv.h"

/* Returns what follows the prefix, or NULL if the text does not begin with it. */
static const char *skip_prefix(const char *text, const char *prefix) {
    return text != NULL && strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

/* Returns true if the key belongs to a job that a `job:` right allows. The agent keeps the records of a job under
 * selkie/jobs/HASH/, where HASH is the hash of the job's name. */
static bool allows_job_key(const char *rights, const char *key) {
    const char *rest = skip_prefix(key, SELKIE_KV_RESERVED_PREFIX "jobs/");
    if (rest == NULL) {
        return false;
    }
    struct pattern name;
    for (const char *list = rights; rights_next_pattern(&list, RIGHT_JOB, &name);) {
        char hash[sizeof "0123456789abcdef/"];
        snprintf(hash, sizeof hash, "%016" PRIx64 "/", fnv64_add(FNV64_INIT, name.text, name.size));
        if (skip_prefix(rest, hash) != NULL) {
            return true;
        }
    }
    return rights_allow(rights, RIGHT_JOB, ""); /* `job:*` allows the keys of all jobs */
}

/* `rest` is the part of a key that begins with the name of a service, or NULL. */
static bool allows_service_key(const char *rights, const char *rest) {
    char service[SELKIE_KV_KEY_MAX + 1];
    if (rest == NULL) {
        return false;
    }
    snprintf(service, sizeof service, "%.*s", (int)strcspn(rest, "/"), rest);
    return rights_allow(rights, RIGHT_SERVICE, service);
}

/* Returns true for a key under members/MEMBER/. `member` may be NULL. */
static bool is_key_of_member(const char *key, const char *member) {
    if (member == NULL) {
        return false;
    }
    const char *name = skip_prefix(key, "members/");
    const char *after_name = skip_prefix(name, member);
    return after_name != NULL && after_name[0] == '/';
}

const char *kv_terminate_key(char key[SELKIE_KV_KEY_MAX + 1], const struct kv_update *update) {
    memcpy(key, update->key, update->key_size);
    key[update->key_size] = '\0';
    return key;
}

/* Every write needs the right to read the store. An ephemeral record of a service instance needs the right to that
 * service. Any other key needs a matching `store:` or `job:` right, except the member's own ephemeral keys, and the
 * keys for the lost instances of its services. */
bool kv_rights_allow(const char *rights, const char *member, const struct kv_update *update) {
    char key[SELKIE_KV_KEY_MAX + 1];
    kv_terminate_key(key, update);
    if (!rights_allow(rights, RIGHT_STORE_READ, NULL)) {
        return false;
    }
    const char *instance_key = skip_prefix(key, SELKIE_KV_RESERVED_PREFIX "services/");
    if (instance_key != NULL && update->is_ephemeral) { /* it publishes an instance, which `store:*` must not allow */
        return allows_service_key(rights, instance_key);
    }
    if (rights_allow(rights, RIGHT_STORE, key) || allows_job_key(rights, key)) {
        return true;
    }
    if (update->is_ephemeral) {
        return is_key_of_member(key, member);
    }
    /* A member that may offer a service may also record that the service has lost instances. */
    return allows_service_key(rights, skip_prefix(key, SELKIE_KV_RESERVED_PREFIX "lost/"));
}
