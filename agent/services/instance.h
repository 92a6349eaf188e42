/* A service instance as people describe it, in the settings and in registrations: `web:8081 tag=canary strict`. */
#ifndef SELKIE_AGENT_SERVICES_INSTANCE_H
#define SELKIE_AGENT_SERVICES_INSTANCE_H

#include "agent/checks/check_options.h"
#include "selkie/node.h"

enum {
    SERVICE_NAME_SIZE = 64,
    INSTANCE_ID_SIZE = SERVICE_NAME_SIZE + SELKIE_INET_TEXT_SIZE,
    INSTANCE_TAGS_SIZE = 256,
    CHECK_PATH_SIZE = 512
};

/* Returns true for a DNS label, which names of services and tags of instances must be. */
bool service_name_is_valid(const char *name);

/* Writes the name in lower case, and returns `lower`. */
const char *service_name_lower(const char *name, char lower[SERVICE_NAME_SIZE]);

/* ---- Identity ---- */

/* Identifies an instance within its member. */
struct instance_id {
    char service[SERVICE_NAME_SIZE]; /* case-insensitive */
    struct selkie_inet address;      /* an unspecified IP: the member's address. Port 0: only the name was given */
};

/* Parses NAME, NAME:PORT or NAME:ADDRESS:PORT. */
bool instance_id_read(struct instance_id *id, const char *text, struct error *error);

/* Returns the identity of an instance that the node has described. */
struct instance_id instance_id_of(const struct selkie_node_instance *instance);

/* Writes the form that instance_id_read parses. Returns `text`. */
const char *instance_id_format(const struct instance_id *id, char text[INSTANCE_ID_SIZE]);

bool instance_id_equal(const struct instance_id *a, const struct instance_id *b);

/* Returns true if two instances that the node has described have the same identity. */
bool instance_is_same(const struct selkie_node_instance *a, const struct selkie_node_instance *b);

/* Returns true if the instance has the name of the selector, and its port and IP address as far as they are given. */
bool instance_id_selects(const struct instance_id *selector, const struct instance_id *instance);

/* ---- Description ---- */

struct instance_spec {
    struct instance_id id;
    char tags[INSTANCE_TAGS_SIZE]; /* separated by commas */
    uint16_t weight;               /* 0: not given */
    bool is_strict;
    /* The instance's own check, which is never a program: */
    bool has_tcp_check;
    char check_path[CHECK_PATH_SIZE];   /* of an HTTP check; "": there is none */
    uint16_t check_port;                /* 0: the instance's port */
    struct check_options check_options; /* also the defaults for `check` lines of the settings */
};

/* Parses the words of an instance, and validates them as instance_spec_validate does. */
bool instance_spec_read(struct instance_spec *spec, const char *words, struct error *error);

/* The same, except that the options of checks need no check: the settings can have it in another line. */
bool instance_spec_read_setting(struct instance_spec *spec, const char *words, struct error *error);

/* Builds a description piece by piece, for flags and JSON. `value` is NULL for a word without one: "strict". */
bool instance_spec_init(struct instance_spec *spec, const char *id, struct error *error);
bool instance_spec_set(struct instance_spec *spec, const char *key, const char *value, struct error *error);

bool instance_spec_has_check(const struct instance_spec *spec);

/* Refuses options that would have no effect. */
bool instance_spec_validate(const struct instance_spec *spec, struct error *error);

/* The same for an instance that has further checks: any at all, and HTTP checks among them. */
bool instance_spec_validate_with(const struct instance_spec *spec, bool has_check, bool has_http_check,
                                 struct error *error);

/* Returns canonical words that instance_spec_read parses. The caller frees them. */
char *instance_spec_format(const struct instance_spec *spec);

#endif
