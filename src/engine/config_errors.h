/* What can be wrong with options or a configuration. Validation returns numbers, so that the texts are linked only into
 * a program that calls selkie_options_validate or selkie_config_validate. */
#ifndef SELKIE_ENGINE_CONFIG_ERRORS_H
#define SELKIE_ENGINE_CONFIG_ERRORS_H

#define CONFIG_ERRORS(X)                                                                                               \
    X(BAD_PLAIN_CONFIG, "SELKIE_PLAIN has no extensions: the fields of config from awareness_max on must be 0")        \
    X(BAD_PLAIN_CLUSTER, "SELKIE_PLAIN has no cluster names: cluster must be empty")                                   \
    X(BAD_PLAIN_DATA, "SELKIE_PLAIN has no member data: max_data_size must be 0")                                      \
    X(BAD_PROBE_PERIOD, "probe_period_us is 0")                                                                        \
    X(BAD_PROBE_RTT, "probe_rtt_us is 0")                                                                              \
    X(BAD_PROBE_RTT_TOO_LONG, "probe_rtt_us is not below probe_period_us")                                             \
    X(BAD_SUSPECT_TO_DOWN, "suspect_to_down_after_us is 0")                                                            \
    X(BAD_REMOVE_DOWN, "remove_down_after_us is 0")                                                                    \
    X(BAD_PACKET_SIZE, "max_packet_size is 0")                                                                         \
    X(BAD_INDIRECT_PROBES, "num_indirect_probes is 0")                                                                 \
    X(BAD_TRANSMISSIONS, "max_transmissions is 0")                                                                     \
    X(BAD_ANNOUNCE, "periodic_announce.members is 0 while it is on")                                                   \
    X(BAD_ANNOUNCE_TO_DOWN, "periodic_announce_to_down_members.members is 0 while it is on")                           \
    X(BAD_GOSSIP, "periodic_gossip.members is 0 while it is on")                                                       \
    X(BAD_CONFIRMATIONS, "suspicion_confirmations is above SELKIE_CONFIRMATIONS_MAX")                                  \
    X(BAD_BROADCAST_SHARE, "broadcast_share_percent is above 100")                                                     \
    X(BAD_CONFIRMED_MOST, "confirmed_most_percent is above 100")                                                       \
    X(BAD_CONFIG, "config.struct_size is wrong: start from a preset, such as selkie_config_lan")                       \
    X(BAD_TYPE, "type is missing, or its struct_size is wrong")                                                        \
    X(BAD_TYPE_SIZE, "type.size is not from 1 to SELKIE_IDENTITY_MAX")                                                 \
    X(BAD_ADDR_SIZE, "type.addr_size is not from 1 to type.size")                                                      \
    X(BAD_GENERATION_SIZE, "type.generation_size is above type.size - type.addr_size")                                 \
    X(BAD_NO_GENERATION, "type.generation_size is 0: set it to the generation's bytes, or use SELKIE_IDENTITY_TYPE")   \
    X(BAD_RUNTIME, "runtime is missing, or its struct_size is wrong")                                                  \
    X(BAD_RUNTIME_FUNCTIONS, "runtime.send_to or runtime.submit_after is missing")                                     \
    X(BAD_CODEC, "codec is missing, or its struct_size is wrong")                                                      \
    X(BAD_CODEC_FUNCTIONS, "codec lacks a function")                                                                   \
    X(BAD_CODEC_IDENTITY_SIZE, "codec.identity_size is not type.size")                                                 \
    X(BAD_CODEC_SIZES, "codec.header_max or member_min is 0, or member_min is above member_max")                       \
    X(BAD_BROADCASTS, "broadcasts.struct_size is wrong")                                                               \
    X(BAD_RECEIVE, "broadcasts.receive is missing")                                                                    \
    X(BAD_KEY_SIZE, "broadcasts.key_size is above SELKIE_BROADCAST_KEY_MAX")                                           \
    X(BAD_NO_KEY, "broadcasts.key_size is 0, so each broadcast would replace all others: set it to 1 or more")         \
    X(BAD_SEED, "seed is all zero")                                                                                    \
    X(BAD_LIMITS, "max_members, max_broadcasts or max_suspicions is above 2^30")                                       \
    X(BAD_DATA_SIZE, "max_data_size is above SELKIE_DATA_MAX")                                                         \
    X(BAD_OPTIONS, "options are missing, or their struct_size is wrong")                                               \
    X(BAD_IDENTITY, "identity is missing")                                                                             \
    X(BAD_ADDRESS, "identity has an address that no member can have: type.is_valid_address refuses it")                \
    X(BAD_PACKET_TOO_SMALL, "config.max_packet_size is too small for this identity")

#define CONFIG_ERROR_NAME(name, text) name,
enum config_error { CONFIG_OK, CONFIG_ERRORS(CONFIG_ERROR_NAME) };
#undef CONFIG_ERROR_NAME

#endif
