#include "agent/checks/response.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define DIGITS "0123456789"
#define PROTOCOL "HTTP/"

enum { HEAD_SIZE_MAX = 65536, STATUS_DIGITS = 3 };

const char *check_response_explain_refusal(const struct check_response *response) {
    return response->head_size > HEAD_SIZE_MAX ? "the response has over 64 KiB of headers" : "the response is not HTTP";
}

/* Returns NULL for another header. `name` includes the colon. */
static const char *header_value(const char *line, const char *name) {
    const size_t length = strlen(name);
    return strncasecmp(line, name, length) == 0 ? line + length + strspn(line + length, " \t") : NULL;
}

/* Transfer-Encoding overrides Content-Length (RFC 9112, section 6.3). */
static void note_header(struct check_response *response, const char *line) {
    const char *location = header_value(line, "Location:"), *length = header_value(line, "Content-Length:");
    const char *encoding = header_value(line, "Transfer-Encoding:");
    if (strchr(line, ':') == NULL) {
        response->has_stray_line = true;
    } else if (location != NULL) {
        memcpy(response->location, location, strlen(location) + 1);
    } else if (encoding != NULL && strcasecmp(encoding, "chunked") == 0) {
        snprintf(response->framing, sizeof response->framing, "Transfer-Encoding: chunked\r\n");
    } else if (length != NULL && response->framing[0] == '\0') {
        const size_t digits = strspn(length, DIGITS);
        if (digits > 0 && digits < 16) {
            snprintf(response->framing, sizeof response->framing, "Content-Length: %.*s\r\n", (int)digits, length);
        }
    }
}

static enum http_progress end_head(struct check_response *response) {
    char end[sizeof response->framing + 2];
    snprintf(end, sizeof end, "%s\r\n", response->framing);
    response->has_status_line = false;
    return http_message_read(response->message, end, strlen(end));
}

/* The parsers differ in the versions, blanks, line ends and reason phrases that they accept. So the parser gets a
 * status line of ours. */
static enum http_progress read_status_line(struct check_response *response, const char *line) {
    char plain[sizeof "HTTP/1.1 200 X\r\n"];
    if (strncmp(line, PROTOCOL, strlen(PROTOCOL)) != 0) {
        return HTTP_REFUSED;
    }
    const char *version = line + strlen(PROTOCOL);
    const char *blanks = version + strspn(version, DIGITS ".");
    const char *status = blanks + strspn(blanks, " ");
    const bool has_status = strspn(status, DIGITS) == STATUS_DIGITS && status[0] != '0';
    if (blanks == version || !has_status) {
        return HTTP_REFUSED;
    }
    if (status[STATUS_DIGITS] != ' ' && status[STATUS_DIGITS] != '\0') {
        return HTTP_REFUSED;
    }
    response->has_status_line = true;
    response->has_long_location = false;
    response->location[0] = response->framing[0] = '\0';
    snprintf(plain, sizeof plain, "HTTP/1.1 %.3s X\r\n", status);
    return http_message_read(response->message, plain, strlen(plain));
}

static enum http_progress end_line(struct check_response *response) {
    const bool is_complete = response->line_length < sizeof response->line;
    size_t length = is_complete ? response->line_length : sizeof response->line - 1;
    response->line_length = 0;
    if (length == 0) {
        return response->has_status_line ? end_head(response) : HTTP_INCOMPLETE;
    }
    while (length > 0 && (response->line[length - 1] == ' ' || response->line[length - 1] == '\t')) {
        length--;
    }
    response->line[length] = '\0';
    if (!response->has_status_line) {
        return read_status_line(response, response->line);
    }
    if (is_complete) {
        note_header(response, response->line);
    } else if (header_value(response->line, "Location:") != NULL) {
        response->has_long_location = true;
    }
    return HTTP_INCOMPLETE;
}

static enum http_progress read_head_byte(struct check_response *response, char byte) {
    if (++response->head_size > HEAD_SIZE_MAX) {
        return HTTP_REFUSED;
    }
    if (byte == '\n') {
        return end_line(response);
    }
    if (byte == '\r' || response->line_length == sizeof response->line) {
        return HTTP_INCOMPLETE;
    }
    /* A server of another protocol may never end its line. */
    const bool is_in_protocol = !response->has_status_line && response->line_length < strlen(PROTOCOL);
    if (is_in_protocol && byte != PROTOCOL[response->line_length]) {
        return HTTP_REFUSED;
    }
    response->line[response->line_length++] = byte;
    return HTTP_INCOMPLETE;
}

void check_response_conclude(struct check_response *response) {
    if (response->has_status_line && response->has_stray_line && response->head_size <= HEAD_SIZE_MAX) {
        (void)end_head(response);
    }
}

enum http_progress check_response_read(struct check_response *response, const char *bytes, size_t size) {
    enum http_progress progress = HTTP_INCOMPLETE;
    for (size_t i = 0; i < size && progress == HTTP_INCOMPLETE; i++) {
        if (http_message_status(response->message) >= 200) { /* after an interim response, another head follows */
            return http_message_read(response->message, bytes + i, size - i);
        }
        progress = read_head_byte(response, bytes[i]);
    }
    return progress;
}
