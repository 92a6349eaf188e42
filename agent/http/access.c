/* Who may use the API over TCP. Besides the token, this guards against DNS rebinding and cross-site requests.
 *
 * Any web page can send requests to every address that the browser reaches. It cannot
 * read the responses, because they have no CORS headers. But if the page's host name resolves to this machine, the
 * browser treats the agent as the same origin, and the Host header then has that name. With a token, any name is safe:
 * a browser sends the token only to the host for which somebody typed it. */
#include "agent/http/access.h"

#include "agent/http/refusal_page.h"
#include "agent/http/respond.h"
#include "base/host_port.h"

#include <string.h>
#include <strings.h>

#define COMMON_FIELDS                                                                                                  \
    "Cache-Control: no-store\r\n"                                                                                      \
    "X-Content-Type-Options: nosniff\r\n"                                                                              \
    "Content-Security-Policy: frame-ancestors 'none'\r\n"                                                              \
    "Cross-Origin-Resource-Policy: same-origin\r\n"

#define BASIC_CHALLENGE "WWW-Authenticate: Basic realm=\"selkie\", charset=\"UTF-8\"\r\n"
#define BEARER_CHALLENGE "WWW-Authenticate: Bearer realm=\"selkie\"\r\n"

static bool field_begins(const struct http_request *request, enum http_field field, const char *beginning) {
    return strncasecmp(http_request_field(request, field), beginning, strlen(beginning)) == 0;
}

static bool is_from_browser(const struct http_request *request) {
    return field_begins(request, HTTP_USER_AGENT, "Mozilla/");
}

static bool has_name(struct host_port host, const char *name) {
    return host.host_length == strlen(name) && strncasecmp(host.host, name, host.host_length) == 0;
}

static bool has_address_as_host(const struct http_request *request) {
    const struct host_port host = host_port_split(http_request_field(request, HTTP_HOST));
    struct selkie_inet ignored;
    return has_name(host, "localhost") || host_port_read_ip(host, &ignored);
}

/* A browser always sends a Host. Others in the local network can answer for a name without a dot, and so must not get
 * at a loopback address with it. */
bool access_has_local_host(const struct http_request *request, bool is_loopback) {
    const char *host = http_request_field(request, HTTP_HOST);
    if (host[0] == '\0' || has_address_as_host(request)) {
        return true;
    }
    return !is_loopback && strchr(host, '.') == NULL;
}

/* Whoever controls the name can point it at 127.0.0.1, where a wildcard address listens too. */
bool access_has_network_host(const struct http_request *request, const char *name) {
    struct selkie_inet local;
    if (!has_name(host_port_split(http_request_field(request, HTTP_HOST)), name)) {
        return false;
    }
    return http_request_local_address(request, &local) && !selkie_inet_is_loopback(&local);
}

/* A wildcard address does not count, also if the client used 127.0.0.1: a local proxy may forward remote clients. */
bool access_is_at_loopback(const struct http_listener *listeners, size_t count, const struct http_request *request) {
    struct selkie_inet local;
    if (!http_request_local_address(request, &local) || !selkie_inet_is_loopback(&local)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        if (selkie_inet_same_address(&listeners[i].address, &local)) {
            return true;
        }
    }
    return false;
}

bool access_serves_api(const struct http_tokens *tokens, const struct selkie_inet *address) {
    return http_tokens_are_set(tokens) || selkie_inet_is_loopback(address);
}

static bool has_token(const struct http_request *request, const char *token) {
    return http_token_matches(token, http_request_field(request, HTTP_AUTHORIZATION));
}

bool access_lacks_token(const struct http_tokens *tokens, const struct http_request *request) {
    return http_tokens_are_set(tokens) && !has_token(request, tokens->full) && !has_token(request, tokens->view);
}

/* After a Basic challenge, a browser opens its login dialog and withholds the response. The web UI must see the status
 * of its own requests, so that it can hide the cluster. */
static void add_challenge(struct http_request *request) {
    const bool is_from_web_ui = strcmp(http_request_field(request, HTTP_X_REQUESTED_WITH), "selkie") == 0;
    request->fields = is_from_web_ui ? COMMON_FIELDS BEARER_CHALLENGE : COMMON_FIELDS BASIC_CHALLENGE;
}

static bool is_browser_loading_ui(const struct http_request *request) {
    return strcmp(request->path, "/") == 0 && is_from_browser(request);
}

/* Why an agent without a token refuses a request. */
struct refusal {
    const char *error; /* for clients of the API */
    const char *html;  /* for a person who opens the web UI */
};

static const struct refusal remote_address = {
    .error = "this address of --http is not a loopback address: only /metrics and /healthz are served without "
             "--http-token or --http-view-token. For local clients, add --http 127.0.0.1 with the same port",
    .html = "This address of --http is not a loopback address, so other machines may reach it. Without a token, the "
            "agent serves only /metrics and /healthz there. For a browser on the agent's machine, add --http 127.0.0.1 "
            "with the same port."};

static const struct refusal host_name = {
    .error = "without --http-token, the host in the URL must be an IP address or localhost",
    .html = "Without a token, the host in the URL must be an IP address or localhost. Otherwise any web site could "
            "point its name at this agent and read about the cluster, which is called DNS rebinding. On the agent's "
            "machine or through an SSH tunnel, replace the name in the URL with localhost."};

static void refuse(struct http_request *request, const struct refusal *refusal) {
    if (is_browser_loading_ui(request)) {
        refusal_page_send(request, refusal->html);
    } else {
        respond_error(request, 403, refusal->error);
    }
}

static bool authenticate(const struct http_tokens *tokens, bool is_loopback, struct http_request *request) {
    if (access_lacks_token(tokens, request)) {
        add_challenge(request);
        if (is_browser_loading_ui(request)) {
            return true; /* the page itself holds no data, and says how to log in */
        }
        respond_error(request, 401,
                      "authentication required: send the token of --http-token or --http-view-token as a password or "
                      "as \"Bearer TOKEN\"");
        return false;
    }
    if (http_tokens_are_set(tokens)) {
        return true;
    }
    if (!is_loopback) {
        refuse(request, &remote_address);
        return false;
    }
    if (!has_address_as_host(request)) {
        refuse(request, &host_name);
        return false;
    }
    return true;
}

/* ---- Cross-site requests ---- */

/* These requests make all members send packets. */
static bool is_costly(const struct http_request *request) {
    return strcmp(request->path, "/v1/reachability") == 0 || strcmp(request->path, "/v1/views") == 0 ||
           strcmp(request->path, "/v1/versions") == 0 || strcmp(request->path, "/v1/reasons") == 0;
}

/* Browsers send Sec-Fetch-Site only to loopback and over HTTPS. Elsewhere a script's request has an Origin, but the request
 * for an image has nothing, and still carries the password that the browser remembers. So the web UI identifies itself
 * with a header that another site cannot set. */
bool access_is_cross_site(const struct http_request *request) {
    const char *site = http_request_field(request, HTTP_SEC_FETCH_SITE);
    const char *origin = http_request_field(request, HTTP_ORIGIN), *origin_host = strstr(origin, "://");
    if (*site != '\0') {
        return strcmp(site, "same-origin") != 0 && strcmp(site, "none") != 0;
    }
    if (*origin != '\0') {
        return origin_host == NULL || strcasecmp(origin_host + 3, http_request_field(request, HTTP_HOST)) != 0;
    }
    return is_costly(request) && field_begins(request, HTTP_AUTHORIZATION, "Basic ") && is_from_browser(request) &&
           *http_request_field(request, HTTP_X_REQUESTED_WITH) == '\0';
}

/* Any site may link to the web UI. A browser never adds a bearer token by itself, so whoever sends one knows it. */
bool access_authorize(const struct http_tokens *tokens, const struct http_listener *listeners, size_t count,
                      struct http_request *request) {
    bool has_bearer = http_tokens_are_set(tokens) && field_begins(request, HTTP_AUTHORIZATION, "Bearer ");
    request->fields = COMMON_FIELDS;
    if (strcmp(request->path, "/") != 0 && !has_bearer && access_is_cross_site(request)) {
        respond_error(request, 403, "requests from the pages of other sites are refused");
        return false;
    }
    return authenticate(tokens, access_is_at_loopback(listeners, count, request), request);
}

bool access_may_read_store(const struct http_tokens *tokens, const struct http_request *request) {
    return has_token(request, tokens->full);
}
