#include "agent/api/page.h"

#include "agent/api/requests.h"
#include "agent/http/access.h"
#include "cli/memory.h"

#include <string.h>

void get_page(struct agent *agent, struct http_request *request) {
    const bool needs_login = http_request_server(request)->is_tcp && access_lacks_token(&agent->http_tokens, request);
    char *copy = memcpy(memory_resize(NULL, page_text_size, 1), page_text, page_text_size);
    http_respond(request, needs_login ? 401 : 200, "text/html; charset=utf-8", copy, page_text_size);
}
