"""The older forms. Nothing else may use them."""

import dataclasses
import inspect
import pathlib
import pickle
import re

import selkie
from _cases import Case, main

SOURCE = pathlib.Path(__file__).resolve().parents[3]
OLDER_FORMS = re.compile(
    r"""\b(News|Question|LeaderChange|set_service|set_can_lead|is_cut)\b | \b(most|clear)=
    | \bcluster\.leader\b | \b(error|exception)\.name\b | \braise_term\([^,)]*\)""",
    re.X,
)
OURS = "python/selkie/*.py python/*.md examples/python/*.py tests/python/**/*.py README.md docs/*.md".split()
EXEMPT = "_deprecated.py long_deprecated.py older-forms.md upgrading.md".split()


class OlderForms(Case):
    def test_only_aliases_and_their_page_name_them(self):
        found = [
            f"{path.relative_to(SOURCE)}: {line}"
            for pattern in OURS
            for path in SOURCE.glob(pattern)
            for line in path.read_text().splitlines()
            if path.name not in EXEMPT and OLDER_FORMS.search(line) and "# deprecated" not in line
        ]
        self.assertEqual(found, [])

    def test_a_star_import_has_them(self):
        names = {}
        exec("from selkie import *", names)
        self.assertEqual((names["News"], names["Question"]), (selkie.Notification, selkie.IncomingQuery))
        self.assertIn("LeaderChange", names)

    def test_a_notification_that_version_0_3_has_pickled_is_read(self):
        self.assertIs(pickle.loads(b"cselkie._news\nQuestion\n."), selkie.IncomingQuery)

    def test_a_reply_has_both_names(self):
        self.assertEqual([selkie.Reply(None, b"", False, is_cut=flag).is_truncated for flag in (0, 1)], [0, 1])
        reply = selkie.Reply(None, b"", False, is_truncated=True)
        self.assertEqual(repr(reply), "Reply(member=None, answer=b'', is_silent=False, is_truncated=True)")
        self.assertEqual(reply, selkie.Reply(None, b"", False, True))
        self.assertTrue(dataclasses.replace(reply, answer=b"a").is_cut)
        for name in ("is_cut", "is_truncated"):
            self.assertFalse(dataclasses.replace(reply, **{name: False}).is_truncated)

    def test_help_omits_older_arguments(self):
        self.assertNotIn("clear", inspect.signature(selkie.Cluster).parameters)
        self.assertEqual(list(inspect.signature(self.make().owners).parameters), ["key", "count", "among"])

    async def test_an_argument_has_both_names_but_is_passed_once(self):
        first, _ = await self.start_two()
        self.assertEqual([len(first.owners("key", **{name: 2})) for name in ("count", "most")], [2, 2])
        self.assertRaisesRegex(TypeError, "pass only count", first.owners, "key", count=1, most=2)
        for name in ("plaintext", "clear"):
            await self.start(first, keys=selkie.keygen(), **{name: "send"})


if __name__ == "__main__":
    main()
