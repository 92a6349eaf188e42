/* The metrics of a node, as text for Prometheus. The tests of the agent check them with promtool. */
#include "node/fixture.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

/* Returns the value of the metric with this name. */
static long value_of(const char *text, const char *name) {
    long value = -1;
    char line[100];
    snprintf(line, sizeof line, "\n%s ", name);
    const char *found = strstr(text, line);
    if (found != NULL) {
        sscanf(found + strlen(line), "%ld", &value);
    }
    return value;
}

NETWORK_TEST(metrics_have_all_counters) {
    static char text[65536], part[1000];
    form_cluster(4, 3);
    network_run(&network, SELKIE_S(10));
    selkie_node *node = network.members[0].node;
    size_t size = selkie_node_metrics(node, text, sizeof text);
    assert_int_equal(strlen(text), size);
    assert_int_equal(value_of(text, "selkie_members{status=\"alive\"}"), 4);
    assert_int_equal(value_of(text, "selkie_members{status=\"failed\"}"), 0);
    assert_int_equal(value_of(text, "selkie_awareness"), 0);
    assert_int_equal(value_of(text, "selkie_datagrams_sent_total"), network.members[0].sent);
    assert_int_equal(value_of(text, "selkie_bytes_sent_total"), network.members[0].sent_bytes);
    assert_in_range(value_of(text, "selkie_probes_acked_total"), 9, 11);
#define SELKIE_X(name, help) assert_non_null(strstr(text, " " help "\n"));
    SELKIE_NODE_COUNTERS(SELKIE_X)
#undef SELKIE_X
    assert_true(value_of(text, "selkie_packets_for_others_total") >= 0);
    assert_true(value_of(text, "selkie_pauses_total") >= 0);
    assert_int_equal(selkie_node_metrics(node, NULL, 0), size);
    assert_int_equal(selkie_node_metrics(node, part, sizeof part), size);
    assert_int_equal(strlen(part), sizeof part - 1);
    assert_memory_equal(part, text, sizeof part - 1);
}

/* Prometheus refuses the whole text otherwise. */
NETWORK_TEST(no_metric_appears_twice) {
    static char text[65536];
    form_cluster(2, 1);
    selkie_node_metrics(network.members[0].node, text, sizeof text);
    unsigned metrics = 0;
    for (const char *head = strstr(text, "# HELP "); head != NULL; head = strstr(head + 1, "# HELP ")) {
        char name[200];
        snprintf(name, sizeof name, "%.*s ", (int)strcspn(head + 7, " ") + 7, head);
        assert_null(strstr(head + 1, name));
        metrics++;
    }
    assert_true(metrics > 100);
}

NETWORK_TEST(times_are_in_seconds) {
    static char text[65536];
    form_cluster(3, 2);
    network.delay_us = SELKIE_MS(20); /* 20 to 40 ms each way */
    network_run(&network, SELKIE_S(60));
    selkie_node_metrics(network.members[0].node, text, sizeof text);
    double seconds = 0;
    const char *line = strstr(text, "\nselkie_probes_time_seconds_total ");
    assert_non_null(line);
    assert_int_equal(sscanf(line, " selkie_probes_time_seconds_total %lf", &seconds), 1);
    assert_true(seconds > 60 * 0.04 && seconds < 60 * 0.08);
}
