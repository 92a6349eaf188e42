/* Protection against DNS rebinding. Any web page can send requests to every address that the browser reaches. It cannot
 * read the responses, because they have no CORS headers. But if the page's host name resolves to this machine, the
 * browser treats the agent as the same origin, and the Host header then has that name. With a token, any name is safe:
 * a browser sends the token only to the host for which somebody typed it. */
#include "agent/api/access.h"

#include "agent/api/respond.h"

#include <string.h>
#include <strings.h>

#define COMMON_FIELDS                                                                                                  \
    "Cache-Control: no-store\r\n"                                                                                      \
    "X-Content-Type-Options: nosniff\r\n"                                                                              \
    "Content-Security-Policy: frame-ancestors 'none'\r\n"                                                              \
    "Cross-Origin-Resource-Policy: same-origin\r\n"

/* "10.0.0.5:9746", "[::1]:9746" or "localhost", with or without a port. */
static bool is_address(const char *host) {
    unsigned char address[16];
    char text[INET6_ADDRSTRLEN] = "";
    bool is_v6 = host[0] == '[';
    size_t length = strcspn(host + is_v6, is_v6 ? "]" : ":");
    if (length >= sizeof text) {
        return false;
    }
    memcpy(text, host + is_v6, length);
    return strcasecmp(text, "localhost") == 0 || uv_inet_pton(is_v6 ? AF_INET6 : AF_INET, text, address) == 0;
}

bool access_authorize(const struct agent *agent, struct http_request *request) {
    request->fields = COMMON_FIELDS;
    if (agent->http_token[0] != '\0') {
        if (http_token_matches(agent->http_token, request->authorization)) {
            return true;
        }
        request->fields = COMMON_FIELDS "WWW-Authenticate: Basic realm=\"selkie\", charset=\"UTF-8\"\r\n";
        respond_error(request, 401,
                      "authentication required: send the token of --http-token as a password or as \"Bearer TOKEN\"");
        return false;
    }
    if (!selkie_inet_is_loopback(&agent->remote_server_address)) {
        respond_error(request, 403,
                      "this is not a loopback address: only /metrics and /healthz are served without --http-token");
        return false;
    }
    if (!is_address(request->host)) {
        respond_error(request, 403, "without --http-token, the host in the URL must be an IP address or localhost");
        return false;
    }
    return true;
}
