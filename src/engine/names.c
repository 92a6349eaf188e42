/* The names and texts of errors, messages and notifications, generated from the lists in selkie.h, and other public
 * helpers that need no engine. */
#include "selkie/codec.h"

#include "base/memory.h"
#include "base/message.h"

#define STRINGIFY_(x) #x
#define STRINGIFY(x) STRINGIFY_(x)

const char *selkie_version(void) {
    return STRINGIFY(SELKIE_VERSION_MAJOR) "." STRINGIFY(SELKIE_VERSION_MINOR) "." STRINGIFY(SELKIE_VERSION_PATCH);
}

/* Returns the description of an error code. SELKIE_ERRORS expands SELKIE_X to one `case` for each error. */
const char *selkie_strerror(int error) {
    switch (error) {
    case SELKIE_OK:
        return "success";
#define SELKIE_X(name, value, class_, text)                                                                            \
    case value:                                                                                                        \
        return text;
        SELKIE_ERRORS(SELKIE_X)
#undef SELKIE_X
    default:
        return "unknown error";
    }
}

/* Returns the name of an error code. SELKIE_ERRORS expands SELKIE_X to one `case` for each error. */
const char *selkie_error_name(int error) {
    switch (error) {
    case SELKIE_OK:
        return "OK";
#define SELKIE_X(name, value, class_, text)                                                                            \
    case value:                                                                                                        \
        return #name;
        SELKIE_ERRORS(SELKIE_X)
#undef SELKIE_X
    default:
        return "UNKNOWN";
    }
}

/* Returns the class of an error code, or SELKIE_CLASS_NONE for any other number. SELKIE_ERRORS expands SELKIE_X to one
 * `case` for each error. */
enum selkie_error_class selkie_error_class(int error) {
    switch (error) {
#define SELKIE_X(name, value, class_, text)                                                                            \
    case value:                                                                                                        \
        return SELKIE_CLASS_##class_;
        SELKIE_ERRORS(SELKIE_X)
#undef SELKIE_X
    default:
        return SELKIE_CLASS_NONE;
    }
}

/* Returns the name of a message. SELKIE_MESSAGES expands SELKIE_X to one `case` for each message. */
const char *selkie_message_name(int message) {
    switch (message) {
#define SELKIE_X(name, value, text)                                                                                    \
    case value:                                                                                                        \
        return text;
        SELKIE_MESSAGES(SELKIE_X)
#undef SELKIE_X
    default:
        return "unknown message";
    }
}

/* Returns the name of a notification. SELKIE_NOTIFICATIONS expands SELKIE_X to one `case` for each kind. */
const char *selkie_notification_name(enum selkie_notification_kind kind) {
    switch (kind) {
#define SELKIE_X(name, text)                                                                                           \
    case SELKIE_NOTIFY_##name:                                                                                         \
        return text;
        SELKIE_NOTIFICATIONS(SELKIE_X)
#undef SELKIE_X
    default:
        return "unknown notification";
    }
}

bool selkie_message_has_peer(int message) {
    return message >= 0 && message < SELKIE_MESSAGE_COUNT && message_has_peer((uint8_t)message);
}

bool selkie_message_has_number(int message) {
    return message >= 0 && message < SELKIE_MESSAGE_COUNT && message_has_number((uint8_t)message);
}

void selkie_init_(void *object, size_t struct_size) {
    memset(object, 0, struct_size);
    memcpy(object, &struct_size, sizeof struct_size);
}
