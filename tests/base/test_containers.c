/* Tests of the list, the hash table and the heap. */

#include "common/test.h"

#include "base/hash_table.h"
#include "base/heap.h"
#include "base/list.h"

enum { ITEMS = 1000 };

struct item {
    char name;
    struct list_link link;
    struct hash_link by_hash;
};

/* Checks both directions. */
static void assert_list(const struct list *list, const char *names) {
    size_t count = 0;
    LIST_EACH (item, list, struct item, link) {
        assert_int_equal(item->name, names[count++]);
    }
    assert_int_equal(names[count], '\0');
    assert_int_equal(list_length(list), count);
    for (struct item *item = LIST_BACK(list, struct item, link); item; item = LIST_BEFORE(item, struct item, link)) {
        assert_int_equal(item->name, names[--count]);
    }
    assert_int_equal(count, 0);
}

TEST(a_list_keeps_its_order) {
    struct item a = {.name = 'a'}, b = {.name = 'b'}, c = {.name = 'c'}, d = {.name = 'd'};
    struct list list = {0}, other = {0};
    list_append(&list, &c.link);
    list_prepend(&list, &a.link);
    list_insert_after(&list, &a.link, &b.link);
    list_append_all(&list, &other);
    assert_list(&list, "abc");
    list_prepend(&other, &d.link);
    list_append_all(&list, &other);
    assert_list(&list, "abcd");
    assert_true(list_is_empty(&other));

    list_remove(&list, &c.link);
    assert_ptr_equal(LIST_POP(&list, struct item, link), &a);
    assert_list(&list, "bd");
    assert_true(list_contains(&list, &b.link) && list_contains(&list, &d.link));
    assert_false(list_contains(&list, &a.link) || list_contains(&list, &c.link));
    LIST_EACH_SAFE (item, &list, struct item, link) {
        list_remove(&list, &item->link);
    }
    assert_list(&list, "");
    assert_null(LIST_POP(&list, struct item, link));
}

static void *resize_within_limit(void *limit, void *memory, size_t old_size, size_t new_size) {
    return new_size <= *(size_t *)limit ? allocator_resize(NULL, memory, old_size, new_size) : NULL;
}

/* Two items have each hash. */
static void fill_and_empty_a_table(size_t memory_limit, size_t expected_capacity) {
    static struct item items[ITEMS];
    const struct selkie_allocator allocator = {.resize = resize_within_limit, .ctx = &memory_limit};
    struct hash_table table = {0};
    for (size_t i = 0; i < ITEMS; i++) {
        hash_table_add(&table, &items[i].by_hash, i / 2 * 7, &allocator);
    }
    assert_int_equal(table.capacity, expected_capacity);
    size_t count = 0;
    for (struct hash_link *link = NULL; (link = hash_table_next(&table, link)) != NULL;) {
        count++;
    }
    assert_int_equal(count, ITEMS);
    for (size_t i = 0; i < ITEMS; i++) {
        size_t matches = 0;
        HASH_TABLE_EACH_MATCH (item, &table, i / 2 * 7, struct item, by_hash) {
            assert_true(item == &items[i] || item == &items[i | 1]);
            matches++;
        }
        assert_int_equal(matches, 2 - i % 2);
        hash_table_remove(&table, &items[i].by_hash, &allocator);
    }
    assert_int_equal(table.count, 0);
    assert_in_range(table.capacity, 0, HASH_TABLE_MIN_CAPACITY);
    hash_table_free(&table, &allocator);
}

TEST(a_hash_table_finds_its_items_with_any_amount_of_memory) {
    fill_and_empty_a_table(SIZE_MAX, 1024);
    fill_and_empty_a_table(32 * sizeof(void *), 32);
    fill_and_empty_a_table(0, 0);
}

static bool is_smaller(const void *items, size_t one, size_t other) {
    const size_t *numbers = items;
    return numbers[one] < numbers[other];
}

static void swap_numbers(void *items, size_t one, size_t other) {
    size_t *numbers = items, number = numbers[one];
    numbers[one] = numbers[other];
    numbers[other] = number;
}

TEST(a_heap_sorts_also_after_its_items_change) {
    size_t numbers[ITEMS], previous = 0;
    for (size_t i = 0; i < ITEMS; i++) {
        numbers[i] = i * 7919 % 601;
        heap_fix(numbers, i + 1, i, is_smaller, swap_numbers);
        numbers[i / 2] = i * 104729 % 599;
        heap_fix(numbers, i + 1, i / 2, is_smaller, swap_numbers);
    }
    for (size_t count = ITEMS; count > 0; count--) {
        assert_true(numbers[0] >= previous);
        previous = numbers[0];
        numbers[0] = numbers[count - 1];
        heap_fix(numbers, count - 1, 0, is_smaller, swap_numbers);
    }
}
