#include "agent/settings/kv.h"

#include "agent/base/systemd.h"
#include "agent/settings/options.h"

#include <inttypes.h>
#include <string.h>

bool kv_settings_have_handler(const struct agent_options *options) {
    char prefix[KV_KEY_SIZE];
    const char *text = text_list_first(&options->handlers);
    while (*text != '\0' && !handler_kv_prefix(text, prefix)) {
        text += strlen(text) + 1;
    }
    return *text != '\0';
}

/* Only a warning for the file and the size: a shared configuration may set them. */
static bool check_unused(struct agent_options *options, struct origins *origins, struct error *error) {
    struct kv_settings *kv = &options->kv;
    struct error message;
    if (kv->file[0] != '\0' || kv->size != SELKIE_KV_SIZE_DEFAULT) {
        error_set(&message, "--%s has no effect with --kv off", kv->file[0] != '\0' ? "kv-file" : "kv-size");
        origins_locate(origins, &message);
        origins_add_notice(origins, SELKIE_LOG_WARNING, &message);
    }
    kv->file[0] = '\0';
    return !kv_settings_have_handler(options) ||
           error_set(error, "--kv off: a handler for kv would never run: remove it, or turn the store on");
}

bool kv_settings_complete(struct agent_options *options, struct origins *origins, struct error *error) {
    struct kv_settings *kv = &options->kv;
    if (kv->size < SELKIE_KV_SIZE_MIN) {
        return error_set(error,
                         "--kv-size %" PRIu64 ": at least %" PRIu64
                         " bytes are expected, as in 32MiB. To turn the store off, use --kv off",
                         kv->size, SELKIE_KV_SIZE_MIN);
    }
    if (!kv->is_on) {
        return options->help || check_unused(options, origins, error);
    }
    if (kv->file[0] == '\0') {
        (void)systemd_path(kv->file, sizeof kv->file, "STATE_DIRECTORY", "kv");
    }
    return kv->file[0] == '\0' || strcmp(kv->file, options->snapshot) != 0 ||
           error_set(error, "--kv-file %s is also the snapshot: the store needs a file of its own", kv->file);
}
