#include "agent/http/head.h"

#include <stdio.h>
#include <time.h>

static const char *reason_of(unsigned status) {
    static const struct {
        unsigned status;
        const char *reason;
    } reasons[] = {{200, "OK"},
                   {400, "Bad Request"},
                   {401, "Unauthorized"},
                   {403, "Forbidden"},
                   {404, "Not Found"},
                   {405, "Method Not Allowed"},
                   {409, "Conflict"},
                   {413, "Content Too Large"},
                   {414, "URI Too Long"},
                   {429, "Too Many Requests"},
                   {431, "Request Header Fields Too Large"},
                   {500, "Internal Server Error"},
                   {501, "Not Implemented"},
                   {503, "Service Unavailable"},
                   {504, "Gateway Timeout"},
                   {507, "Insufficient Storage"}};
    for (size_t i = 0; i < sizeof reasons / sizeof *reasons; i++) {
        if (reasons[i].status == status) {
            return reasons[i].reason;
        }
    }
    return "Unknown";
}

size_t http_head_begin(char head[HTTP_HEAD_SIZE], unsigned status) {
    char date[40]; /* "Sun, 06 Nov 1994 08:49:37 GMT" */
    time_t now = time(NULL);
    struct tm utc;
    (void)strftime(date, sizeof date, "%a, %d %b %Y %H:%M:%S GMT", gmtime_r(&now, &utc));
    return (size_t)snprintf(head, HTTP_HEAD_SIZE, "HTTP/1.1 %u %s\r\nDate: %s\r\nConnection: close\r\n%s", status,
                            reason_of(status), date, status == 503 ? "Retry-After: 1\r\n" : "");
}
