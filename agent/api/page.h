/* The web UI. The build embeds page.html as an array. */
#ifndef SELKIE_AGENT_API_PAGE_H
#define SELKIE_AGENT_API_PAGE_H

#include <stddef.h>

extern const unsigned char page_text[];
extern const size_t page_text_size;

#endif
