#include "agent/http/refusal_page.h"

#include "cli/memory.h"

#include <stdio.h>
#include <string.h>

static const char head[] = "<!DOCTYPE html>\n"
                           "<html lang=\"en\">\n"
                           "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; base-uri "
                           "'none'; form-action 'none'\">\n"
                           "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
                           "<meta name=\"color-scheme\" content=\"light dark\">\n"
                           "<title>refused · selkie</title>\n"
                           "<main>\n"
                           "<h1>The web UI needs a token here</h1>\n";

static const char advice[] =
    "<p>To keep the URL as it is, create a token in a file that the agent can read:</p>\n"
    "<p><code>test -s view.token || selkie keygen &gt;view.token</code></p>\n"
    "<p>Then restart the agent with this flag, or with the setting of the same name:</p>\n"
    "<p><code>--http-view-token view.token</code></p>\n"
    "<p>The browser then asks you to log in. Enter any user name, and the token as the password. Other clients of the "
    "API need the token too, except for /metrics and /healthz.</p>\n"
    "</main>\n"
    "</html>\n";

static void append_escaped(char **page, const char *text) {
    for (const char *c = text; *c != '\0'; c++) {
        char part[sizeof "&#255;"] = {*c};
        if (strchr("<>&\"'", *c) != NULL) {
            snprintf(part, sizeof part, "&#%u;", (unsigned char)*c);
        }
        memory_append(page, "", part);
    }
}

void refusal_page_send(struct http_request *request, const char *reason) {
    char *page = memory_copy(head);
    memory_append(&page, "", "<p>The selkie agent has refused the request for <b>");
    append_escaped(&page, http_request_field(request, HTTP_HOST));
    memory_append(&page, "</b>.</p>\n<p>", reason);
    memory_append(&page, "</p>\n", advice);
    http_respond(request, 403, "text/html; charset=utf-8", page, strlen(page));
}
