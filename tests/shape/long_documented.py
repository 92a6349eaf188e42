"""Each field of a public struct is described. `make docs` also checks all other names, but takes a minute."""

import sys

import _tree

sys.path.insert(0, str(_tree.SOURCE / "site"))
import c_reference
import markup

reference = markup.Reference()
c_reference.add_to(reference, _tree.SOURCE)
fields = [name for name, (kind, _, _) in reference.targets.items() if kind == "field"]
_tree.finish([error for error in reference.errors if error.split()[1] in fields], len(fields), "fields")
