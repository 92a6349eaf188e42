"""The manual and the shipped files show one way to do each thing. docs/older-forms.md has the other ways."""

import re

import _tree

FORMS = {
    "the unnamed election": (
        r"unnamed election|--lead\b|`lead`|^[ #]*lead$|(^[ #]*|`)quorum( \d|`.*settings)|\bon leader[=`]"
        r"|selkie leader( --(transfer|raise-term)|`|$)|\bselkie_leader(_term|_quorum|_voters?)?\b"
    ),
    "an election without a quorum": r"(^ +|`|--)election[ =]'?[\w-]+(?!.*quorum=)( \w+=| supervised|`|$)",
    "the tags service= and port=": r"\btags?[ =](set )?`?(service|port)=",
    "this spelling of a check": (
        r"\bcheck[ =]'?[\w:.]+=(\w+=\S+ )*(tcp(?!:[a-z\[]|:\d+\.)|http:/(?!/)|http://[:/]|(tcp|http):\S+ \w+=)"
    ),
    "options after `selkie register`": r"selkie register \S+ (\w[\w-]*=|strict)",
    "a separator after the name of a setting": r"(^ {4,}|^#?|`)(name|join|key|tag|service|check|election|on) = ",
}
# These describe or support everything that the agent accepts.
EXEMPT = re.compile(r"docs/(older-forms|settings|upgrading)\.md|docs/protocol/|packaging/(man|prometheus|grafana)/")
MANUAL = re.compile(r"README\.md|(lab/)?docs/.*\.md|packaging/|contrib/")

complaints = []
files = [path for path in _tree.files() if MANUAL.match(_tree.name_of(path)) and not EXEMPT.match(_tree.name_of(path))]
for path in files:
    for number, line in enumerate(path.read_text().splitlines(), 1):
        for form, pattern in FORMS.items():
            if re.search(pattern, line):
                complaints.append(f"{_tree.name_of(path)}:{number}: {form} belongs in docs/older-forms.md: {line}")
_tree.finish(complaints, len(files), "files")
