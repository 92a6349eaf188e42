"""Each C name on the page for people who know foca compiles, and the page has each public name of foca."""

import re
import shutil

import _tree

# Of foca 0.10 to 2.0: its items, then the members of each.
FOCA = """
    AccumulatingRuntime BincodeCodec BroadcastHandler BroadcastsDisabledError Codec Config Error Foca Header Identity
    Incarnation Invalidates Member Message NoCustomBroadcast Notification OwnedNotification PeriodicParams PostcardCodec
    ProbeNumber Runtime State Timer TimerToken
    new with_custom_broadcast identity reuse_down_identity change_identity iter_members num_members
    iter_membership_state apply_many announce gossip broadcast leave_cluster add_broadcast handle_timer handle_data
    updates_backlog custom_broadcast_backlog set_config
    renew has_same_prefix Addr addr win_addr_conflict notify send_to submit_after
    MemberUp MemberDown Rename Active Idle Defunct Rejoin DataReceived DataSent ProbeFailed
    ProbeRandomMember SendIndirectProbe ChangeSuspectToDown RemoveDown PeriodicAnnounce PeriodicAnnounceDown
    PeriodicGossip
    Broadcast Key receive_item should_add_broadcast_data invalidates
    encode_header decode_header encode_member decode_member
    simple new_lan new_wan probe_period probe_rtt num_indirect_probes max_transmissions suspect_to_down_after
    remove_down_after max_packet_size notify_down_members periodic_announce periodic_announce_to_down_members
    periodic_gossip
    DataTooBig NotUndead SameIdentity NotConnected IncompleteProbeCycle DataFromOurselves IndirectForOurselves
    MalformedPacket Encode Decode CustomBroadcast InvalidConfig
""".split()
C_NAME = re.compile(r"`((?:struct |enum )?(?:selkie|SELKIE)_[\w.]+)")


def use_of(name):
    """A statement that compiles only if the name exists."""
    if " " in name:
        return f"(void)sizeof({name});"
    if "." in name:
        struct, field = name.split(".", 1)
        return f"(void)sizeof(((struct {struct} *)0)->{field});"
    return f"#ifndef {name}\n(void){name};\n#endif"


compiler = shutil.which("cc")
if not compiler:
    _tree.skip("cc is not installed")
page = (_tree.SOURCE / "docs/from-foca.md").read_text()
names = sorted(set(C_NAME.findall(page)))
includes = '#include "selkie/codec.h"\n#include "selkie/queue.h"\n'
source = includes + "void use(void) {\n" + "\n".join(map(use_of, names)) + "\n}\n"
flags = ("-std=c11", "-I", _tree.SOURCE / "include", "-fsyntax-only", "-x", "c", "-")
status, errors = _tree.run(compiler, *flags, input=source)
complaints = [errors] if status != 0 else []
complaints += [f"docs/from-foca.md lacks foca's {name}" for name in FOCA if f"`{name}`" not in page]
for line in (_tree.SOURCE / "docs/interop.md").read_text().splitlines():
    if "bincode" in line and "2.0" in line:
        complaints.append(f"docs/interop.md: the released foca 2.0 has no codec for bincode: {line}")
_tree.finish(complaints, len(names), "names")
