/* Reads the response to a check over HTTP/1. Only the status decides, so a sloppy header must not fail the check, nor
 * hide a later Location. Both parsers stop at a repeated Content-Length, even in their lenient modes. So the parser
 * gets only the status, and one header that says where the body ends. */
#ifndef SELKIE_AGENT_CHECKS_RESPONSE_H
#define SELKIE_AGENT_CHECKS_RESPONSE_H

#include "agent/http/parser.h"

enum { RESPONSE_LINE_SIZE = 4096 };

/* Start with a new message, and all other fields zero. */
struct check_response {
    struct http_message *message;      /* has the status and the body */
    char location[RESPONSE_LINE_SIZE]; /* "": there is none, or it is too long */
    bool has_long_location;
    /* The remaining fields are private. */
    char line[RESPONSE_LINE_SIZE], framing[64];
    size_t line_length, head_size;
    bool has_status_line;
    bool has_stray_line; /* a line of the head is no header */
};

enum http_progress check_response_read(struct check_response *response, const char *bytes, size_t size);

/* No more will come. A hand-written server may omit the empty line, so a line that is no header then ends the head. */
void check_response_conclude(struct check_response *response);

/* Returns the reason for HTTP_REFUSED, as a static string. */
const char *check_response_explain_refusal(const struct check_response *response);

#endif
