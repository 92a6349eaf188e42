"""Who has led the election `e`, according to the logs of its voters."""

import itertools
import json
import re

ENDS_LEADERSHIP = re.compile("election e: (stepping down|there is no leader|.* leads, term)")


def leaderships(name, agent):
    """The times between which its log says that it leads. It does not say when a leader was killed."""
    lines = [json.loads(line) for line in agent.text().splitlines() if line.endswith("}")]
    since = None
    for line in lines:
        text = line["message"]
        is_start = text.startswith(f"{name} runs at")
        if since and (is_start or ENDS_LEADERSHIP.match(text)):
            yield since, (since if is_start else line["time"]), name
            since = None
        if re.match(rf"election e: {name} \S+ leads", text):
            since = line["time"]
    if since:
        yield since, lines[-1]["time"], name


def assert_no_overlap(test, agents, at_least):
    """`agents` has the voters by name. Their logs must show `at_least` so many leaderships."""
    found = sorted(one for name, agent in agents.items() for one in leaderships(name, agent))
    test.assertGreaterEqual(len(found), at_least, found)
    for earlier, later in itertools.pairwise(found):
        test.assertLessEqual(earlier[1], later[0], found)
