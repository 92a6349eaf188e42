#!/bin/sh
# What `selkie validate` does for root under systemd. The program contains this text.
#
# Only systemd knows what the lines of a unit mean. So it runs a temporary copy of selkie.service, with `validate` in
# place of `agent`. The copy has the unit's program, flags, variables, credentials, user, directories and sandbox.
#
# The exit status is that of the validation, or 100 if the caller has to check the usual files instead.
set -u
UNIT_IS_UNKNOWN=100
copy=selkie-validate-$$.service

property() {
    systemctl show -p "$1" "${2:-selkie.service}" | cut -d= -f2-
}

say() {
    echo "selkie validate: $*" >&2
}

# The sections [Service] of the unit and its drop-ins, one setting per line. The other sections would start or stop
# other units. Specifiers must keep standing for the name of the original.
service_settings() {
    systemctl cat selkie.service | sed -E '/^\s*[#;]/d' | sed -E ':more; /\\$/ { N; s/\\\n/ /; b more; }' |
        sed -En '/^\s*\[/h; G; s/%%/\x01/g; s/%[Npj]/selkie/g; s/%n/selkie.service/g; s/\x01/%%/g
            s/\n\s*\[Service\]\s*$//p'
}

# Prints the unit's command as a validation, or nothing if the command is a wrapper.
command_of_unit() {
    service_settings | grep -E '^\s*ExecStart\s*=' | tail -n 1 |
        sed -En 's/^[^=]*=\s*-?([:+!]*"?(\S*\/)?selkie[-.0-9]*"?\s+)agent(\s|$)/ExecStart=\1validate\3/p'
}

# A wrapper could do anything, so it is not run. The agent that it has started has its flags and variables.
command_of_process() {
    process=/proc/$(property MainPID)
    [ "$(tr '\0' '\n' 2>/dev/null <"$process/cmdline" | sed -n 2p)" = agent ] || return
    words=$({ cat "$process/environ" && sed -z '2s/.*/validate/' "$process/cmdline"; } |
        sed -z "s/'/'\\\\''/g; s/^/'/; s/\$/' /" | tr -d '\0')
    printf 'exec env %s </dev/null\n' "$words" >"$work/input" # xargs would hide the exit status
    say "selkie.service starts a wrapper, so this checks the flags and variables of the running agent." \
        "Changes to them count only after a restart"
    echo "WorkingDirectory=$(readlink "$process/cwd")"
    echo "ExecStart=/bin/sh"
}

# One line for each directory that systemd gives to the unit's user at a start: its setting, and its path.
owned_directories() {
    for kind in Runtime:/run State:/var/lib Cache:/var/cache Logs:/var/log; do
        for name in $(property "${kind%:*}Directory"); do
            echo "${kind%:*}Directory ${kind#*:}/$name"
        done
    done
}

# Succeeds if the next start would change the owner, the mode or the place of such a directory.
start_changes_directories() {
    [ "$(property DynamicUser)" != yes ] || return 0
    user=$(property User | grep . || echo root)
    group=$(property Group | grep . || id -g "$user" 2>/dev/null)
    owner=$(id -u "$user" 2>/dev/null):$(getent group "$group" | cut -d: -f3)
    owned_directories | while read -r setting path; do
        [ ! -e "$path" ] || [ "$(stat -Lc '%u:%g %04a' "$path")" = "$owner $(property "${setting}Mode")" ] || echo yes
    done | grep -q yes
}

# The running agent would lose its files by that change. So systemd gets duplicates of the directories to change, and
# mounts them in place of the originals. Large files, such as that of the store, stay empty, because /run is small.
duplicate_directories() {
    printf '%sDirectory=\n' Runtime State Cache Logs
    echo RuntimeDirectoryPreserve=no # or systemd would move the duplicates of a dynamic user out of $work
    if [ "$(property DynamicUser)" = yes ]; then # its directories are links to these, which only root can enter
        printf 'TemporaryFileSystem=%s/private\n' /run /var/lib /var/cache /var/log
    fi
    owned_directories | while read -r _ path; do
        mkdir -p "$work/files$path"
        if [ -d "$path" ]; then
            cp -a --attributes-only "$path/." "$work/files$path"
            (cd "$path" && find . -type f -size -1025k -exec cp -a --parents -t "$work/files$path" {} +)
        fi 2>/dev/null # the agent's temporary files come and go
        echo "RuntimeDirectory=${work#/run/}/files$path"
        echo "BindPaths=$work/files$path:$path"
    done
    for kind in RUNTIME STATE CACHE LOGS; do
        paths=$(owned_directories | grep -i "^$kind" | cut -d' ' -f2 | paste -sd:)
        [ -z "$paths" ] || echo "Environment=${kind}_DIRECTORY=$paths"
    done
}

# Succeeds if a start of the unit depends on a validation of its own, which exit status 3 would fail too.
start_needs_validation() {
    { property ExecCondition && property ExecStartPre; } | grep -Eq 'selkie[-.0-9]* validate.* ignore_errors=no'
}

# The copy runs nothing else, and leaves the running agent its directories. Settings can name a credential by its path.
write_copy() {
    cat <<END
$(service_settings)
Type=oneshot
ExitType=main
ExecCondition=
ExecStartPre=
ExecStart=
$1
ExecStartPost=
ExecStop=
ExecStopPost=
Environment=VALIDATING_SELKIE_UNIT=1
Restart=no
RestartForceExitStatus=
RemainAfterExit=no
SuccessExitStatus=
TimeoutStartSec=90s
WatchdogSec=0
PIDFile=
RemoveIPC=no
RuntimeDirectoryPreserve=yes
$(! start_changes_directories || duplicate_directories)
BindReadOnlyPaths=-/run/credentials/$copy:/run/credentials/selkie.service
StandardInput=file:$work/input
StandardOutput=file:$work/output
StandardError=file:$work/errors
[Unit]
Description=Validation of the settings of selkie.service
DefaultDependencies=no
FailureAction=none
END
}

[ "$(property LoadState)" = loaded ] || exit $UNIT_IS_UNKNOWN
[ "$(property InvocationID)" != "${INVOCATION_ID:-none}" ] || exit $UNIT_IS_UNKNOWN # the unit itself runs this, as in ExecStartPre
if [ "$(property NeedDaemonReload)" = yes ]; then
    say "selkie.service has changed on disk, but a restart would use its old version: run \`systemctl daemon-reload\`"
    exit 1
fi

work=$(mktemp -d /run/selkie-validate.XXXXXX) || exit 1
trap 'systemctl stop $copy 2>/dev/null; systemctl reset-failed $copy 2>/dev/null
    rm -rf "$work" /run/systemd/system/$copy' EXIT
trap 'exit 1' HUP INT TERM PIPE
touch "$work/input" "$work/output" "$work/errors"

command=$(command_of_unit)
if [ -z "$command" ] && ! command=$(command_of_process); then
    say "warning: the flags of the agent in selkie.service are unknown, so this checks the usual files"
    exit $UNIT_IS_UNKNOWN
fi
(umask 077 && write_copy "$command" >/run/systemd/system/$copy) || exit 1

systemctl start $copy 2>"$work/systemctl"
failed=$?
cat "$work/errors" >&2
cat "$work/output"
[ $failed != 0 ] || exit 0
if [ ! -s "$work/errors" ]; then
    cat "$work/systemctl" >&2
    say "systemd cannot run the command of selkie.service: \`journalctl -u $copy\` has the reason"
    exit 1
fi
say "checked with the flags and the sandbox of selkie.service, as the user $(property User | grep . || echo root)"
status=$(property ExecMainStatus $copy)
if [ "$status" = 3 ] && start_needs_validation; then
    say "selkie.service runs \`selkie validate\` before the agent, so the unit would not start"
    exit 1
fi
case $status in
2 | 3) exit "$status" ;;
*) exit 1 ;;
esac
