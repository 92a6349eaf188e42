/* The names under which Serf's handlers get members that have none. */
#define _POSIX_C_SOURCE 200809L
#include "agent/base/own_member.h"
#include "agent/handlers/run.h"
#include "served.h"

#include <string.h>

#include "common/test.h"

static void assert_input(const struct handler_input *input, const char *expected) {
    assert_int_equal(input->input_size, strlen(expected));
    assert_memory_equal(input->input, expected, strlen(expected));
}

TEST(a_name_from_an_address_has_nothing_that_is_special_in_a_pattern) {
    struct selkie_node_member member = {.struct_size = sizeof member, .name = "", .tags = "role=web\0"};
    struct handler_input input = {.environment = environment_make("")};
    assert_true(selkie_inet_parse(&member.address, "10.0.0.9:7946"));
    handler_input_add_member(&input, &member);
    assert_true(selkie_inet_parse(&member.address, "[fd00::9]:7946"));
    handler_input_add_member(&input, &member);
    assert_input(&input, "member-10-0-0-9-7946\t10.0.0.9\tweb\trole=web\n"
                         "member--fd00--9--7946\tfd00::9\tweb\trole=web\n");
    handler_input_free(&input);
}

TEST(a_queued_join_does_not_take_a_name_that_has_arrived_since) {
    static struct served served;
    struct agent *agent = &served.agent;
    served_init(&served);
    agent->options.serf_handlers = true;
    text_list_add(&agent->options.handlers, "member-join=exec sleep 1000");
    handlers_use_settings(&agent->handlers); /* queues the join with the name */

    struct selkie_node_member nameless = own_member(agent->member.node);
    struct agent_event join;
    nameless.name = "";
    assert_true(agent_event_from_change(&join, SELKIE_NODE_JOINED, &nameless));
    assert_int_equal(handlers_run(&agent->handlers, &join), 1);
    while (list_is_empty(&agent->handlers.runs)) {
        (void)uv_run(&agent->loop, UV_RUN_NOWAIT);
    }
    const struct run *run = LIST_FRONT(&agent->handlers.runs, struct run, link);
    assert_input(&run->input, "node\t10.0.0.1\t\t\n"
                              "member-10-0-0-1-7946\t10.0.0.1\t\t\n");
    served_free(&served);
    text_list_free(&agent->options.handlers);
}

static void queue_change(struct agent *agent, enum selkie_node_change kind, const char *name, const char *address) {
    struct selkie_node_member member = {.struct_size = sizeof member, .name = name, .tags = "role=web\0"};
    struct agent_event event;
    assert_true(selkie_inet_parse(&member.address, address));
    assert_true(agent_event_from_change(&event, kind, &member));
    assert_int_equal(handlers_run(&agent->handlers, &event), 1);
}

static const struct run *find_run_for_leaves(const struct agent *agent) {
    LIST_EACH (run, &agent->handlers.runs, const struct run, link) {
        if (run->events->event->change == SELKIE_NODE_LEFT) {
            return run;
        }
    }
    return NULL;
}

TEST(late_names_share_one_run_for_their_leaves) {
    static struct served served;
    struct agent *agent = &served.agent;
    served_init(&served);
    agent->options.serf_handlers = true;
    text_list_add(&agent->options.handlers,
                  "member-join,member-leave=read -r line; [ $SERF_EVENT = member-join ] || exec sleep 1000");
    text_list_add(&agent->options.handlers, "member-suspect=exec sleep 1000");
    handlers_use_settings(&agent->handlers);
    queue_change(agent, SELKIE_NODE_LEFT, "", "10.0.0.2:1");
    queue_change(agent, SELKIE_NODE_JOINED, "b", "10.0.0.2:1");
    queue_change(agent, SELKIE_NODE_SUSPECTED, "d", "10.0.0.4:1"); /* Serf has no such event */
    queue_change(agent, SELKIE_NODE_SUSPECTED, "e", "10.0.0.5:1"); /* this one stays in the other handler's queue */
    queue_change(agent, SELKIE_NODE_LEFT, "", "10.0.0.3:1");
    queue_change(agent, SELKIE_NODE_JOINED, "c", "10.0.0.3:1");
    queue_change(agent, SELKIE_NODE_LEFT, "b", "10.0.0.2:1"); /* it must not overtake its own join */

    const struct run *run = NULL;
    while (run == NULL) { /* the agent's own join comes first */
        (void)uv_run(&agent->loop, UV_RUN_NOWAIT);
        run = find_run_for_leaves(agent);
    }
    assert_input(&run->input, "member-10-0-0-2-1\t10.0.0.2\tweb\trole=web\n"
                              "member-10-0-0-3-1\t10.0.0.3\tweb\trole=web\n");
    served_free(&served);
    text_list_free(&agent->options.handlers);
}

int main(void) {
    return tests_run(NULL, NULL);
}
