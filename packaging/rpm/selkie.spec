# Packages the static binary for any distribution with systemd. scripts/pack passes in the version and the directory
# with the files.
Name: selkie
Version: %{version}
Release: 1
Summary: Gossip-based cluster membership and service discovery
License: MIT AND ISC AND BSD-2-Clause AND Apache-2.0
AutoReqProv: no
Recommends: ca-certificates
Requires(post): systemd
Requires(preun): systemd
Requires(postun): systemd
Requires(posttrans): systemd
%define __os_install_post %{nil}
%define debug_package %{nil}
%define _build_id_links none
%define hold /run/systemd/system/selkie.service.d/zz-upgrade.conf

%description
The selkie agent tracks the members of a cluster and detects failures with the
SWIM gossip protocol, without a central server. It also provides health checks,
service discovery over DNS and a Consul-compatible API, leader election, a
key-value store, events, queries and event handlers. Traffic between members is
encrypted with a shared key, or with a credential for each member.

%install
cp -a %{content}/. %{buildroot}

%files
%dir /etc/selkie
%dir /etc/selkie/conf.d
%config(noreplace) /etc/selkie/agent.conf
/usr/bin/selkie
/usr/lib/systemd/system/selkie.service
/usr/lib/*.d/selkie.conf
/usr/share/bash-completion/completions/selkie
/usr/share/fish/vendor_completions.d/selkie.fish
/usr/share/zsh/site-functions/_selkie
/usr/share/man/man1/selkie*
/usr/share/selkie
%doc /usr/share/doc/selkie

%post
systemd-sysusers selkie.conf || :
systemd-tmpfiles --create selkie.conf || :
[ ! -d /run/systemd/system ] || systemctl daemon-reload || :
# The package that this one replaces restarts the agent in its last script, which runs next. If the agent could not
# start again, a drop-in makes systemd refuse that restart.
unit_has() {
    [ "$(systemctl show -p "$1" selkie.service 2>/dev/null)" = "$1=$2" ]
}
status=0
if unit_has ActiveState active && unit_has LoadState loaded; then
    env -u SELKIE_CONFIG selkie validate >/dev/null || status=$?
fi
if [ $status = 3 ]; then
    echo "selkie: warning: the agent can start, so the upgrade continues. Correct the errors above." >&2
elif [ $status != 0 ]; then
    mkdir -p "$(dirname %{hold})"
    printf '[Unit]\nRefuseManualStop=yes\n' >%{hold}
    systemctl daemon-reload || :
fi

%posttrans
[ -e %{hold} ] || exit 0
rm %{hold}
systemctl daemon-reload
echo "selkie: the new version refuses the settings, so the old agent keeps running. It may not start again." >&2
echo "selkie: correct them, and then run 'selkie validate && systemctl restart selkie'." >&2
echo "selkie: /usr/share/doc/selkie/docs/upgrading.md has the upgrade steps." >&2
exit 1

%preun
[ "$1" != 0 ] || [ ! -d /run/systemd/system ] || systemctl --no-reload disable --now selkie || :

%postun
[ ! -d /run/systemd/system ] || systemctl daemon-reload || :
[ "$1" = 0 ] || [ ! -d /run/systemd/system ] || systemctl try-restart selkie || :
