#include "node/options.h"

#include <string.h>

#include "base/allocator.h"
#include "base/versioned.h"
#include "node/core/codec.h"
#include "node/members/tags.h"
#include "node/transport/envelope.h"

#define NOT_UNDERSTOOD(name) name ": struct_size is not set, or a field that this version does not know is set"

enum { DATAGRAM_DEFAULT = 1232, DATAGRAM_MIN = 500, MEMBERS_DEFAULT = 16384 };

/* Copies the program's versioned structs. Returns an error message, or NULL. */
static const char *copy_structs(struct options *options, const struct selkie_node_options *from) {
    struct selkie_node_options *given = &options->given;
    selkie_config_lan(&options->config, 1); /* the engine scales it with the member count */
    options->allocator = allocator_or_default(NULL);
    if (!versioned_take(given, sizeof *given, from, VERSIONED_ANY)) {
        return NOT_UNDERSTOOD("options");
    }
    if (given->host != NULL && !versioned_take(&options->host, sizeof options->host, given->host, VERSIONED_ANY)) {
        return NOT_UNDERSTOOD("host");
    }
    if (given->config != NULL &&
        !versioned_take(&options->config, sizeof options->config, given->config, VERSIONED_ANY)) {
        return NOT_UNDERSTOOD("config");
    }
    if (given->allocator != NULL &&
        !versioned_take(&options->allocator, sizeof options->allocator, given->allocator, VERSIONED_ANY)) {
        return NOT_UNDERSTOOD("allocator");
    }
    return NULL;
}

static void complete_config(struct options *options) {
    struct selkie_config *config = &options->config;
    config->max_packet_size = options->given.max_datagram_size - ENVELOPE_MAX;
    config->refutable_down = config->repair = true;
    if (options->given.failed_after_us != 0) {
        config->confirmed_down_after_us = options->given.failed_after_us;
    }
    config->observe |= SELKIE_OBSERVE_MEMBER_SUSPECT | SELKIE_OBSERVE_MEMBER_REFUTED | SELKIE_OBSERVE_MEMBER_REMOVED;
}

static void apply_defaults(struct options *options) {
    struct selkie_node_options *given = &options->given;
    if (given->cluster == NULL || given->cluster[0] == '\0') {
        given->cluster = "selkie";
    }
    if (given->name == NULL) {
        given->name = "";
    }
    if (given->max_datagram_size == 0) {
        given->max_datagram_size = DATAGRAM_DEFAULT;
    }
    if (given->max_members == 0) {
        given->max_members = MEMBERS_DEFAULT;
    }
    if (given->seed_port == 0) {
        given->seed_port = selkie_inet_port(&given->address);
    }
}

static const char *validate_keys(const struct selkie_node_options *given) {
    if (given->key_count > SELKIE_KEYS_MAX || (given->key_count > 0 && given->keys == NULL)) {
        return "keys: expected up to 8";
    }
    for (size_t i = 0; i < given->key_count; i++) {
        if (keys_is_file_text(given->keys + i * SELKIE_KEY_SIZE)) {
            return "keys: this is the text of a key file: selkie_keys_read makes keys of it";
        }
    }
    return NULL;
}

static const char *validate_messages(const struct options *options) {
    uint64_t timeout_us = options->given.message_timeout_us;
    if (timeout_us != 0 && timeout_us < SELKIE_NODE_MESSAGE_TIMEOUT_MIN) {
        return "message_timeout_us: expected at least 5 s, or 0";
    }
    if (options->given.max_deliveries > SELKIE_NODE_DELIVERIES_MAX) {
        return "max_deliveries: expected up to 16";
    }
    if (options->host.message_scratch_size > SELKIE_NODE_MESSAGE_MAX) {
        return "host: message_scratch_size: expected up to 65536";
    }
    return NULL;
}

static const char *validate(struct options *options) {
    const struct selkie_inet *address = &options->given.address;
    if (options->host.now == NULL || options->host.send == NULL) {
        return "host: now and send are required";
    }
    if (options->given.runs_jobs && (options->host.message != NULL || options->host.request != NULL)) {
        return "runs_jobs: expected a host without `message` or `request`, because members that take messages own no "
               "jobs";
    }
    if (options->allocator.resize == NULL) {
        return "allocator: resize is required";
    }
    if (selkie_inet_member_validate(address) != NULL) {
        return selkie_inet_member_validate(address);
    }
    if (selkie_inet_generation(address) > CODEC_GENERATION_MAX) {
        return "address: the generation has to be below 2^48";
    }
    if (options->given.max_datagram_size < DATAGRAM_MIN || options->given.max_datagram_size > DATAGRAM_MAX) {
        return "max_datagram_size: expected 500 to 1400, or 0";
    }
    if (options->given.seed_port > UINT16_MAX) {
        return "seed_port: expected up to 65535";
    }
    if (!tags_is_name(options->given.name)) {
        return "name: expected up to 255 bytes of UTF-8 without control characters";
    }
    if (validate_keys(&options->given) != NULL) {
        return validate_keys(&options->given);
    }
    if (validate_messages(options) != NULL) {
        return validate_messages(options);
    }
    if (options->given.join_timeout_us > SELKIE_NODE_JOIN_TIMEOUT_MAX) {
        return "join_timeout_us: expected up to an hour";
    }
    if (options->given.kv_size != 0 &&
        (options->given.kv_size < SELKIE_KV_SIZE_MIN || options->given.kv_size > SELKIE_KV_SIZE_MAX)) {
        return "kv_size: expected 1 KiB to 16 GiB, or 0";
    }
    uint64_t every_us = options->given.propagation_every_us;
    if (every_us != 0 && (every_us < SELKIE_PROPAGATION_EVERY_MIN || every_us > SELKIE_PROPAGATION_EVERY_MAX)) {
        return "propagation_every_us: expected a second to an hour, or 0";
    }
    complete_config(options);
    uint64_t failed_after_us = options->given.failed_after_us;
    if (failed_after_us != 0 &&
        (failed_after_us < options->config.probe_period_us || failed_after_us > SELKIE_NODE_FAILED_AFTER_MAX)) {
        return "failed_after_us: expected probe_period_us (1 s by default) to an hour, or 0";
    }
    return selkie_config_validate(&options->config);
}

int options_read(struct options *options, const struct selkie_node_options *given, const char **message) {
    memset(options, 0, sizeof *options);
    *message = copy_structs(options, given);
    if (*message != NULL) {
        return SELKIE_NODE_E_INVALID;
    }
    apply_defaults(options);
    *message = validate(options);
    if (*message != NULL) {
        return SELKIE_NODE_E_INVALID;
    }
    bool encrypted = options->given.key_count > 0 && options->given.plaintext == SELKIE_PLAINTEXT_REFUSE;
    bool allows_plaintext = keys_allow_plaintext(options->given.trusted_network, &options->given.address);
    return encrypted || allows_plaintext ? 0 : SELKIE_NODE_E_INSECURE;
}

const char *selkie_node_options_validate(const struct selkie_node_options *given) {
    struct options options;
    const char *message;
    (void)options_read(&options, given, &message);
    return message;
}
