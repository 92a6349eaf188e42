#include "agent/settings/client_sockets.h"

#include "cli/suggestion.h"
#include "cli/words.h"
#include "selkie/credential.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SERVICE_RIGHT "service:"

const struct client_socket_setting *client_socket_settings_find(const struct client_socket_settings *settings,
                                                                const char *path) {
    for (size_t i = 0; i < settings->count; i++) {
        if (strcmp(settings->items[i].path, path) == 0) {
            return &settings->items[i];
        }
    }
    return NULL;
}

bool client_socket_allows_service(const struct client_socket_setting *socket, const char *service) {
    char right[RIGHTS_SIZE];
    if (service == NULL) {
        return strstr(socket->rights, SERVICE_RIGHT) != NULL;
    }
    snprintf(right, sizeof right, SERVICE_RIGHT "%s", service);
    return selkie_rights_allow(socket->rights, right);
}

/* A client socket knows only two of the rights that a credential can have. */
static bool check_rights(const char *rights, struct error *error) {
    char errmsg[SELKIE_ERRMSG_SIZE];
    for (const char *item = rights; item != NULL;) {
        const size_t length = strcspn(item, ",");
        const bool is_store_read = length == strlen("store-read") && strncmp(item, "store-read", length) == 0;
        if (!is_store_read && strncmp(item, SERVICE_RIGHT, strlen(SERVICE_RIGHT)) != 0) {
            return error_set(error, "unknown right \"%.*s\": service:PATTERN or store-read is expected", (int)length,
                             item);
        }
        item = item[length] == ',' ? item + length + 1 : NULL;
    }
    return selkie_rights_validate(rights, errmsg) == NULL || error_set(error, "%s", errmsg);
}

static bool set_text(char *to, size_t size, const char *what, const char *text, struct error *error) {
    if (to[0] != '\0') {
        return error_set(error, "%s is given twice", what);
    }
    if (text[0] == '\0' || strlen(text) >= size) {
        return error_set(error, "%s: 1 to %zu characters are expected", what, size - 1);
    }
    memcpy(to, text, strlen(text) + 1);
    return true;
}

/* The path must be the same after a round trip through the JSON of stored registrations. */
static bool read_path(struct client_socket_setting *socket, const char *path, struct error *error) {
    if (path[0] != '/') {
        return error_set(error,
                         "an absolute path is expected first, as in /run/selkie-web/agent.sock allow=service:web");
    }
    if (strstr(path, ",allow=") != NULL || strstr(path, ",group=") != NULL) {
        return error_set(error, "an option follows a comma: separate it from the path with a space");
    }
    for (const char *c = path; *c != '\0'; c++) {
        if (*c < ' ' || *c > '~') {
            return error_set(error, "the path may only have printable ASCII characters");
        }
    }
    return set_text(socket->path, sizeof socket->path, "the path", path, error);
}

/* Splits `word` in place. */
static bool read_option(struct client_socket_setting *socket, char *word, struct error *error) {
    static const char *const names[] = {"group", "allow", NULL};
    char *value = strchr(word, '=');
    if (value == NULL) {
        return error_set(error, "unexpected \"%s\": group=NAME or allow=RIGHTS is expected, without spaces", word);
    }
    *value++ = '\0';
    if (strcmp(word, "group") == 0) {
        return set_text(socket->group, sizeof socket->group, word, value, error);
    }
    if (strcmp(word, "allow") == 0) {
        return set_text(socket->rights, sizeof socket->rights, word, value, error);
    }
    return suggestion_refuse("option", word, names, error);
}

static bool add_socket(struct client_socket_settings *settings, const struct client_socket_setting *socket,
                       struct error *error) {
    if (client_socket_settings_find(settings, socket->path) != NULL) {
        return error_set(error, "the socket %s is given twice", socket->path);
    }
    if (settings->count == CLIENT_SOCKETS_MAX) {
        return error_set(error, "at most %d client sockets are expected", CLIENT_SOCKETS_MAX);
    }
    if (socket->rights[0] != '\0' && !check_rights(socket->rights, error)) {
        return false;
    }
    settings->items[settings->count++] = *socket;
    return true;
}

/* A path begins the next socket. */
static bool read_word(struct client_socket_settings *settings, struct client_socket_setting *socket, char *word,
                      struct error *error) {
    if (socket->path[0] == '\0') {
        return read_path(socket, word, error);
    }
    if (word[0] != '/') {
        return read_option(socket, word, error);
    }
    if (!add_socket(settings, socket, error)) {
        return false;
    }
    *socket = (struct client_socket_setting){.path = ""};
    return read_path(socket, word, error);
}

bool client_socket_settings_add(struct client_socket_settings *settings, const char *text, struct error *error) {
    struct client_socket_setting socket = {.path = ""};
    bool good = true;
    for (struct word word; good && word_next(&text, &word);) {
        char *unquoted = word_unquote(word, 1, error);
        good = unquoted != NULL && read_word(settings, &socket, unquoted, error);
        free(unquoted);
    }
    if (good && socket.path[0] == '\0') {
        return read_path(&socket, "", error);
    }
    return good && add_socket(settings, &socket, error);
}
