"""Three handlers that each keep a file, written as Serf's users write them. They rely on what Serf does: a member has a
name, and does not join twice."""

import _manual

FILES = "appended", "split", "rebuilt"
SERF_MEMBERS = "serf members -status=alive"
SELKIE_MEMBERS = _manual.block("docs/from-serf.md", "selkie members").strip()

HANDLERS = r"""
append_and_delete() {
    while read -r name address rest; do
        case $SERF_EVENT in
        member-join) before_append; echo "server $name $address:80" >>appended ;;
        member-leave | member-failed) delete_line ;;
        esac
    done
}

delete_line() { sed -i "/^server $name\b/d" appended; }

split_at_white_space() {
    while read -r line; do
        set -- $line
        sed -i "/ $1\$/d" split
        case $SERF_EVENT/$3 in
        member-join/web | member-update/web) echo "$2 $1" >>split ;;
        esac
    done
}

rebuild() {
    list_members | awk '$3 == "alive" { split($2, address, ":"); print "server", $1, address[1] ":80" }' >rebuilt
}

input=$(cat)
echo "$input" | append_and_delete
echo "$input" | split_at_white_space
rebuild
"""


def script(directory, members=SERF_MEMBERS, deletes_first=False):
    """Runs all three. SELKIE_MEMBERS and `deletes_first` are the changes that docs/from-serf.md asks for."""
    return f"""#!/bin/sh
cd {directory} || exit
list_members() {{ {members}; }}
before_append() {{ {"delete_line" if deletes_first else ":"}; }}
{HANDLERS}"""


def clear(directory):
    directory.mkdir(exist_ok=True)
    for name in FILES:
        (directory / name).write_text("")


def read(directory):
    return {name: sorted((directory / name).read_text().splitlines()) for name in FILES}
