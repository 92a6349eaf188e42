/* Growing of paged arrays. The array is valid during each call of the allocator, which may call functions that read
 * it. */
#include "base/pages.h"

#include "base/arena.h"
#include "base/inline.h"
#include "base/memory.h"

static uint32_t pages_for(uint32_t items, uint32_t items_per_page) {
    return items / items_per_page + (items % items_per_page != 0);
}

/* Returns how many items the page that starts with item `first` holds. */
static uint32_t page_items(const struct pages *pages, uint32_t first) {
    uint32_t left = pages->limit - first, full = pages_items_per_page(pages);
    return left < full ? left : full;
}

OUTLINE void pages_init(struct pages *pages, const struct selkie_allocator *allocator, size_t item_size,
                        uint32_t limit) {
    pages->allocator = allocator;
    pages->directory = NULL;
    pages->directory_room = 0;
    pages->item_size = (uint16_t)item_size;
    pages->capacity = 0;
    pages->limit = limit;
    pages->zeroed = true;
    pages->page_bits = SELKIE_FOR_SIZE && !allocator_is_arena(allocator) ? SMALL_PAGE_BITS : PAGE_BITS;
}

OUTLINE void pages_init_raw(struct pages *pages, const struct selkie_allocator *allocator, size_t item_size,
                            uint32_t limit) {
    pages_init(pages, allocator, item_size, limit);
    pages->zeroed = false;
}

OUTLINE void pages_init_few(struct pages *pages, const struct selkie_allocator *allocator, size_t item_size,
                            uint32_t limit, enum pages_step step) {
    pages_init_raw(pages, allocator, item_size, limit);
    if (pages_bits(pages) == SMALL_PAGE_BITS) {
        pages->page_bits = (uint8_t)step;
    }
}

static bool directory_grow(struct pages *pages, uint32_t needed) {
    uint32_t room = pages->directory_room * 2 > needed ? pages->directory_room * 2 : needed;
    unsigned char **directory = (unsigned char **)memory_allocate(pages->allocator, room * sizeof *directory);
    if (!directory) {
        return false;
    }
    unsigned char **old = pages->directory;
    size_t old_bytes = pages->directory_room * sizeof *old;
    if (old) {
        memcpy(directory, old, old_bytes);
    }
    pages->directory = directory;
    pages->directory_room = room;
    memory_free(pages->allocator, old, old_bytes);
    return true;
}

static bool add_page(struct pages *pages) {
    uint32_t items = page_items(pages, pages->capacity);
    size_t bytes = (size_t)items * pages->item_size;
    unsigned char *page = (unsigned char *)memory_allocate(pages->allocator, bytes);
    if (!page) {
        return false;
    }
    if (pages->zeroed) {
        memset(page, 0, bytes);
    }
    pages->directory[pages->capacity >> pages_bits(pages)] = page;
    pages->capacity += items;
    return true;
}

bool pages_grow(struct pages *pages, uint32_t capacity) {
    if (capacity > pages->limit) {
        return false;
    }
    uint32_t needed = pages_for(capacity, pages_items_per_page(pages));
    if (needed > pages->directory_room && !directory_grow(pages, needed)) {
        return false;
    }
    while (pages->capacity < capacity) {
        if (!add_page(pages)) {
            return false;
        }
    }
    return true;
}

void pages_free(struct pages *pages) {
    struct pages old = *pages;
    pages->directory = NULL;
    pages->directory_room = 0;
    pages->capacity = 0;
    for (uint32_t first = 0; first < old.capacity; first += pages_items_per_page(&old)) {
        size_t bytes = (size_t)page_items(&old, first) * old.item_size;
        memory_free(old.allocator, old.directory[first >> pages_bits(&old)], bytes);
    }
    memory_free(old.allocator, old.directory, old.directory_room * sizeof *old.directory);
}

uint64_t pages_bytes(size_t item_size, uint32_t limit) {
    uint64_t full = limit / PAGE_ITEMS, rest = limit % PAGE_ITEMS;
    return arena_bytes(pages_for(limit, PAGE_ITEMS) * sizeof(unsigned char *)) +
           full * arena_bytes((uint64_t)PAGE_ITEMS * item_size) + arena_bytes(rest * item_size);
}
