#!/usr/bin/env python3
"""The parsers of untrusted input, which fuzz/coverage requires the corpora to reach.

As a program, it checks that the list is complete: a file of the node, of src/uv or of the agent that calls one of the
functions that parsers are made of (PARSING) has to be listed here."""

from __future__ import annotations

import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
SEARCHED = ("src/node", "src/uv", "agent", "commands")
PARSING = re.compile(
    r"\b(selkie_get(_u\d+)?|codec_get_\w+|strc?spn|strtok_r|strto(d|u?ll?)|sscanf|json_load\w+|selkie_inet_parse"
    r"|dn_expand|http_message_read|http_target_next|read_object)\(|\bstruct selkie_reader\b"
)
FUNCTION = re.compile(r"^\w[^;{}]*?(\w+)\([^;{}]*\) \{$.*?^\}$", re.M | re.S)

# Files that are parsers as a whole, with what they read.
WHOLE_FILES = {
    "src/engine/packet.c": "packets of the engine",
    "src/engine/receive.c": "packets of the engine",
    **{path.relative_to(ROOT).as_posix(): "identities and packets" for path in sorted(ROOT.glob("src/codec/*.c"))},
    "src/node/transport/envelope.c": "datagrams",
    "src/node/events/repair.c": "payloads with events and their digests",
    "src/node/events/head.c": "the header of an event",
    "src/node/transport/handshake.c": "handshakes",
    "src/node/transport/pairwise/pairwise.c": "datagrams of sessions, and gated messages",
    "src/node/credentials/certificate.c": "certificates and revocations",
    "src/node/credentials/file.c": "the text of credentials and revocations",
    "src/node/credentials/rights.c": "lists of rights",
    "src/node/keys/file.c": "key files",
    "src/node/queries/builtin/key_request.c": "requests to change keys",
    "src/node/kv/records.c": "the records of the store's links and file",
    "src/node/kv/legacy.c": "the records of version 0.3",
    "src/node/kv/legacy_deletes.c": "the lists and the version vector in a file of version 0.3",
    "src/node/kv/file_format.c": "the headers and blocks of the store's file",
    "src/node/kv/file_loader.c": "the records of the store's file",
    "src/node/snapshot/voter_record.c": "voter records in requests, replies and snapshots",
    "src/node/leader/wire.c": "requests for votes, their replies, and the elections in member data",
    "src/node/messages/wire.c": "segments and acks",
    "src/node/requests/frames.c": "requests, cancellations and responses",
    "src/node/receive.c": "the kind of a payload",
    "src/base/host_port.h": "hosts and ports",
    "src/node/join/seed_text.c": "lists of seeds",
    "src/node/members/instance_list.c": "the services and instances in member data",
    "src/node/members/data_rights.c": "the rights that member data needs",
    "src/node/members/tags.c": "member data",
    "src/node/members/tag_strings.c": "names and tags",
    "src/uv/hosts.c": "what exec: seeds print",
    "agent/base/address_text.c": "addresses and seeds in settings and requests",
    "agent/api/api.c": "routes",
    "agent/http/respond.c": "JSON bodies",
    "agent/instances/check_options.c": "options of checks",
    "agent/checks/grpc.c": "the response to a gRPC check",
    "agent/checks/redirect.c": "where a service redirects its check",
    "agent/checks/response.c": "the headers of a response to a check",
    "agent/http/access.c": "the headers that identify a client",
    "agent/checks/named_check.c": "the checks of registrations",
    "agent/checks/target.c": "targets of checks",
    "agent/instances/instance.c": "instances in settings and registrations",
    "agent/instances/instance_id.c": "their names, hosts and IDs",
    "agent/instances/instance_options.c": "their options",
    "agent/instances/instance_words.c": "their words in the file of registrations",
    "agent/definitions/fields.c": "fields of Consul's definitions",
    "agent/definitions/hcl.c": "Consul's files in HCL",
    "agent/definitions/translate.c": "Consul's definitions of services and checks",
    "agent/definitions/unicode.c": "the output in a heartbeat",
    "agent/dns/answer.c": "DNS queries",
    "agent/dns/message.c": "DNS messages",
    "agent/dns/names.c": "names in DNS queries",
    "agent/settings/dns.c": "--dns-domain and --dns-ttl",
    "agent/settings/listeners.c": "--dns and --http",
    "agent/settings/handler.c": "--on, and event filters in requests",
    "agent/http/parser.c": "HTTP requests and responses",
    "agent/jobs/record.c": "jobs and runs, in the store and in requests",
    "agent/settings/seed_commands.c": "exec: seeds",
    "agent/base/member_filter.c": "filters of /v1/members",
    "agent/base/redact.c": "commands, URLs, and what programs print",
    "agent/instances/record.c": "the instance records of other members",
    "agent/instances/filter.c": "filters of /v1/services",
    "agent/settings/elections.c": "--election, and names of elections in requests",
    "agent/settings/client_sockets.c": "--client-socket",
    "agent/settings/service_line.c": "--service",
    "agent/settings/services.c": "--service",
    "agent/settings/tag_list.c": "tags in settings and requests",
    "agent/base/base64.c": "values of the store, and passwords",
    "agent/base/kv_entry.c": "entries of the store in requests and exports",
    "commands/json_stream.c": "the JSON of exports",
    "commands/kv_export_file.c": "exports of the store",
}

# Files that also do other work. Their parsers are the functions that PARSING finds, and those named here.
PARTLY = {
    "src/node/members/summary.c": "",
    "src/node/members/forgetting.c": "read_section forgetting_read_time",
    "src/node/members/signed_data.c": "verify_data",
    "src/node/events/events.c": "validate_event_body",
    "src/node/queries/builtin/inspect.c": "format_rtt rtt_query_answer format_member_hash view_query_answer",
    "src/node/queries/builtin/key_query.c": "prepare_install prepare_use prepare_remove key_change_apply",
    "src/node/keys/keys.c": "",
    "src/node/join/lan.c": "should_ignore",
    "src/node/kv/kv.c": "",
    "src/node/kv/repair.c": "",
    "src/node/kv/confirmations.c": "receive_confirmation answer_confirmation_request",
    "src/node/kv/store.c": "",
    "src/node/kv/reconcile.c": "kv_reconcile_start has_missed_delete",
    "src/node/kv/signing.c": "write_signed_object has_valid_signature verify_update",
    "src/node/kv/key_rights.c": "allows_job_key",
    "src/node/kv/signers.c": "kv_signers_receive",
    "src/node/kv/session.c": "receive_opening receive_update apply_link_record "
    "receive_link_record receive_open link_of_frame",
    "src/node/messages/link_channel.c": "",
    "src/node/messages/inbox.c": "begin_message finish_message receive_receipt",
    "src/node/messages/outbox.c": "",
    "src/node/transport/notice.c": "",
    "src/node/transport/pairwise/gate.c": "gate_open introduction_verify",
    "src/node/transport/pairwise/initiator.c": "pairwise_initiator_receive_retry",
    "src/node/transport/pairwise/responder.c": "pairwise_responder_receive_hello",
    "src/node/messages/owners.c": "",
    "src/node/events/propagation.c": "",
    "src/node/revocations/compare.c": "",
    "src/node/credentials/revocation_set.c": "",
    "src/node/revocations/spread.c": "",
    "src/node/queries/queries.c": "query_text_read query_text_selects",
    "src/node/snapshot/snapshot.c": "is_intact",
    "src/node/snapshot/remembered.c": "",
    "src/node/leader/leader.c": "restore_terms",
    "src/node/transport/who.c": "",
    "src/uv/local_address.c": "read_interface read_range address_filter_is_meant address_filter_read",
    "src/uv/srv_posix.c": "skip read_record srv_read_answer",
    "agent/settings/options.c": "read_seeds read_address read_advertise read_handler read_check",
    "agent/settings/origins.c": "",
    "agent/settings/sources.c": "read_variable read_flags",
    "agent/api/change.c": "read_seeds add_seeds change_tag change_tags change_maintenance send_event",
    "agent/api/kv_read.c": "",
    "agent/api/kv_write.c": "",
    "agent/api/requests.c": "",
    "agent/api/kv_merge.c": "",
    "agent/api/credentials.c": "",
    "agent/api/kv_endorse.c": "read_endorsing",
    "agent/kv/waits.c": "",
    "agent/api/leader.c": "read_count read_report",
    "agent/api/members.c": "has_name_or_address",
    "agent/api/monitor.c": "read_log_level add_filter read_events read_history_range resume_after",
    "agent/api/owners.c": "",
    "agent/api/query.c": "read_texts send_query",
    "agent/api/reachability.c": "",
    "agent/api/services.c": "",
    "agent/api/status.c": "",
    "agent/api/targets.c": "",
    "agent/api/survey.c": "",
    "commands/authority/authority.c": "",
    "commands/authority/ledger.c": "find_fingerprint",
    "agent/checks/attempt.c": "",
    "agent/checks/check_list.c": "check_list_add",
    "agent/checks/connection.c": "evaluate_response",
    "agent/checks/http2.c": "copy_value read_status note_header on_header on_data on_frame_begun on_frame "
    "on_stream_closed http2_read",
    "commands/credential_view.c": "",
    "commands/credentials_check.c": "",
    "commands/key_members.c": "keys_of keep_common add_away add_all_away",
    "commands/query.c": "",
    "commands/rtt.c": "",
    "agent/instances/reason_lines.c": "",
    "agent/discovery/lost.c": "",
    "agent/discovery/lost_file.c": "is_intact restore_contents",
    "agent/discovery/lost_records.c": "loss_parse loss_is_valid",
    "agent/status/earlier_failures.c": "",
    "src/node/core/codec.c": "codec_get_identity codec_get_marked_identity skip_extension decode_start "
    "decode_header codec_read_source is_valid_member decode_member",
    "agent/consul/call.c": "consul_parse_duration",
    "agent/consul/parameters.c": "consul_parameters_parse skip_token consul_parse_service_filter",
    "agent/consul/reads.c": "read_wait",
    "agent/consul/routes.c": "check_parameters has_consul_token check_access find_consul_route "
    "skip_path_prefix match_route refuse_unknown_route",
    "agent/settings/consul.c": "granted_prefix check_word add_word consul_read_anonymous",
    "agent/dns/tcp.c": "first_message read_on proceed on_bytes",
    "agent/handlers/run.c": "",
    "agent/http/server.c": "",
    "agent/http/target.c": "decode",
    "agent/definitions/definition.c": "definition_read_ttl read_value read_tags read_option check_name read_spec"
    " read_switch is_u16 read_meta check_addresses read_details",
    "agent/settings/token.c": "is_key check",
    "agent/http/token.c": "http_token_equals",
    "agent/settings/key_file.c": "key_file_parse",
    "agent/programs/invocation.c": "",
    "agent/programs/program.c": "keep_last keep_error keep",
}

# What PARSING finds, but reads no untrusted input: a file, or "file:function".
EXEMPT = {
    "src/node/leader/voter_set.c": "a hash that it has computed",
    "src/node/leader/turn.c": "a hash that it has computed",
    "src/node/leader/table.c": "entries that wire.c has parsed",
    "src/node/leader/settings.c": "our own member data",
    "src/node/status.c": "entries that leader/wire.c has parsed",
    "commands/unit_user.c": "what systemd says of our unit, which only root can change",
    "src/uv/advertise.c": "a constant address",
    "src/uv/lan.c": "a constant address",
    "src/uv/local_address.c:is_docker_network": "the name of an interface of this machine",
    "src/uv/local_address.c:have_same_device": "the names of two interfaces of this machine",
    "src/uv/start.c:name_in_group": "the host name of this machine",
    "src/uv/srv_posix.c:read_search_list": "the machine's /etc/resolv.conf",
    "src/uv/srv_posix.c:srv_look_up": "the search list of /etc/resolv.conf",
    "src/uv/lookup.c": "names that hosts.c has read",
    "agent/tls/name.c:tls_name_read": "a host that target.c or check_options.c has accepted",
    "agent/checks/http2.c:add_field": "headers that named_check.c has accepted",
    "agent/checks/dial.c:look_up": "a host and port that target.c has accepted",
    "agent/registry/by_id.c:view_tags": "tags that instance.c has accepted",
    "agent/consul/registration.c:is_default_check_id": "IDs that named_check.c has accepted",
    "agent/events/instance_views.c": "hosts that record.c has parsed",
    "agent/runtime/loss_causes.c": "records that lost_records.c has accepted",
    "agent/api/jobs.c": "bodies that respond.c and record.c parse",
    "agent/jobs/job_store.c": "values that jansson and record.c parse",
    "commands/rotation.c": "responses of the local agent",
    "agent/api/drain.c": "bodies that respond.c and instance_id.c parse",
    "agent/api/register.c": "bodies that respond.c and definition.c parse",
    "commands/client.c": "responses of the local agent",
    "agent/supervisor/executable.c": "PATH, and the name and first line of a program that the user has told us to run",
    "agent/api/audit.c": "the system's /etc/passwd",
    "commands/member_list.c": "responses of the local agent",
    "commands/authority/ledger.c:ledger_append": "a line that the command has issued",
    "commands/credential_install.c": "a credential that the library has accepted, and the agent's own file",
    "commands/kv_import.c": "a file that json_stream.c and kv_export_file.c parse",
    "commands/kv_read.c": "responses of the local agent",
    "commands/kv_request.c": "responses of the local agent",
    "commands/register.c": "the command's own arguments",
    "agent/registry/file.c": "the agent's own file, with the parsers of jansson, instance.c and definition.c",
    "agent/catalog/saved.c": "the agent's own file, with the parsers of jansson, inet.c and record.c",
    "agent/catalog/doubts.c": "the addresses in that file, with the parser of inet.c",
    "agent/registry/contents.c": "the agent's own file, with the parsers of instance.c and definition.c",
    "agent/catalog/records.c": "a key that record.c has accepted",
    "commands/tags.c": "the command's own arguments",
    "commands/complete.c": "the descriptions of our own commands",
    "commands/demo_agents.c": "names of environment variables, and responses of the agents that it has started",
    "src/node/members/services.c:services_read_record_state": "4 bytes of a section that tags.c has found",
    "src/node/join/absent.c:hash_data": "parts of member data that tags.c has found",
    "agent/jobs/job_rights.c": "rights that src/node/credentials/rights.c has accepted",
    "agent/status/members.c": "tags that src/node/members/tags.c has accepted",
    "agent/events/describe.c": "tags that src/node/members/tags.c has accepted",
    "agent/catalog/merge.c": "tags that src/node/members/instance_list.c has accepted",
    "agent/dns/dns.c": "a name that directory.c has built",
    "agent/handlers/input.c": "tags that src/node/members/tags.c has accepted",
    "agent/runtime/preflight.c": "a constant address, and settings that were accepted",
    "agent/settings/consul_files.c": "an error that the agent has written; translate.c parses the files",
    "agent/settings/origins.c:report_override": "settings that were accepted",
    "agent/instances/own_states.c:own_states_hold": "JSON that format_state has just written",
    "agent/runtime/revocations.c:revocations_apply_file": "the agent's own file, whose lines the library parses",
    "agent/settings/credential.c:format_group_name": "settings that were accepted",
    "src/uv/revocation_file.c": "the member's own file, whose lines are only compared",
    "agent/banner.c": "settings that were accepted",
    "agent/settings/key_file.c:is_surely_path": "the path of --key",
    "agent/runtime/member.c": "tags that tag_list.c has accepted",
    "agent/base/systemd.c": "variables of systemd",
}


def functions_of(file: str) -> dict[str, tuple[range, bool]]:
    """For each function: its lines, and whether it parses."""
    text = (ROOT / file).read_text()
    return {
        found[1]: (
            range(text.count("\n", 0, found.start()) + 1, text.count("\n", 0, found.end()) + 2),
            PARSING.search(found[0]) is not None and f"{file}:{found[1]}" not in EXEMPT,
        )
        for found in FUNCTION.finditer(text)
    }


def parser_lines(file: str) -> set[int] | None:
    """The lines of a listed file that belong to parsers; None: all."""
    if file in WHOLE_FILES:
        return None
    named = PARTLY[file].split()
    return {line for name, (lines, parses) in functions_of(file).items() if parses or name in named for line in lines}


def list_errors() -> list[str]:
    errors = []
    for file in sorted(path.relative_to(ROOT).as_posix() for top in SEARCHED for path in (ROOT / top).rglob("*.c")):
        found = [name for name, (_, parses) in functions_of(file).items() if parses]
        if found and file not in {*WHOLE_FILES, *PARTLY, *EXEMPT}:
            errors.append(f"{file}: {', '.join(found)}: fuzz this parser, and list it in fuzz/parsers.py")
    names = [*WHOLE_FILES, *PARTLY, *EXEMPT, *(f"{file}:{name}" for file in PARTLY for name in PARTLY[file].split())]
    for name in names:
        file, _, function = name.partition(":")
        if not (ROOT / file).exists() or (function and function not in functions_of(file)):
            errors.append(f"{name}: listed in fuzz/parsers.py, but does not exist")
        elif name in PARTLY and not parser_lines(name):
            errors.append(f"{name}: listed in fuzz/parsers.py, but has no parser")
    return errors


if __name__ == "__main__":
    sys.exit("\n".join(list_errors()) or 0)
