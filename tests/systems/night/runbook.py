"""Writes a runbook as an operator would: a way to take `app` down, in statements or plain shell, and what surrounds it."""
from textwrap import indent

COPY = "copy app.conf to /etc/app.conf"
INSTALL = 'run "apt-get -qq update && apt-get -y install app"'
SCRIPT = 'run "sh /opt/restart-app.sh"'
USER_MANAGER = "sudo -u shop XDG_RUNTIME_DIR=/run/user/1500 systemctl --user"

# `{}` stands for the hosts.
WEEKLY_RUNBOOKS = {
    "template": """\
on '{}' serially <
  template app.conf.j2 to /etc/app.conf
  if changed < restart app >
>
""",
    "release": """\
param release: string

on '{}' serially <
  copy "app.conf" to "/srv/app-$release.conf"
  run "test -L /etc/app.conf || cp /etc/app.conf /srv/app-1.conf"
  undo < run "ln -sfn /srv/app-1.conf /etc/app.conf" >
  run "ln -sfn /srv/app-$release.conf /etc/app.conf"
  restart app
>
""",
}

STYLES = ("statements", "shell")
# Each way down has its lines in both styles. `member` is the unit of another system on the same hosts.
WAYS = {
    "restart": ([COPY, "restart app"], [COPY, 'run "{manager} restart app"']),
    "stop-start": (
        ['run "{manager} stop {units}"', COPY, "start app"],
        ['run "{manager} stop {units}"', COPY, 'run "{manager} start {units}"'],
    ),
    "with-member": ([COPY, "restart {service}", "restart app"], [COPY, 'run "systemctl restart {member} app"']),
    "script": ([COPY, f"losing $node < {SCRIPT} >"], [COPY, SCRIPT]),
    "reboot": ([COPY, "reboot"], [COPY, 'run "systemctl reboot"']),
    "install": ([f"losing $node < {INSTALL} >"], [INSTALL]),
}
# `{}` stands for the lines so far.
BLOCKS = {
    "losing": "losing $node <\n{}\n>",
    "retry": "retry 2 times every 2s <\n{}\n>",
    "try": 'try <\n{}\n> else < fail "the release has failed on $node" >',
    "if": 'if not (succeeds "test -e /etc/app.frozen") <\n{}\n>',
    "for": 'for stage in [live] <\n  note "deploying to $stage"\n{}\n>',
    "undo": 'undo < run "logger the release has failed" >\n{}',
    "finally": 'run "touch /run/deploying"\nfinally < run "rm -f /run/deploying" >\n{}',
}
SURROUNDINGS = (*BLOCKS, "verb", "canary", "parallel", "expanded")


def ways_for(application: str) -> list[str]:
    """No package restarts a user's unit, and no `systemctl` restarts it together with one of the system."""
    return [way for way in WAYS if application != "user" or way not in ("with-member", "install")]


def write_runbook(words: tuple[str, ...], application: str, service: str, hosts: tuple[str, ...]) -> str:
    """`words` are a way, a style and any surroundings, the innermost first."""
    way, style, *surroundings = words
    lines = WAYS[way][STYLES.index(style)]
    # A user's unit has no statements, and `start` would leave a socket stopped.
    if (application, way) in (("user", "restart"), ("user", "stop-start"), ("socket", "stop-start")):
        lines = WAYS[way][1]
    body = "\n".join(lines).format(
        manager=USER_MANAGER if application == "user" else "systemctl",
        units="app.socket app" if application == "socket" else "app",
        service=service, member={"redis": "redis-server"}.get(service, service),
    )
    for name in surroundings:
        if name in BLOCKS:
            body = BLOCKS[name].replace("{}", indent(body, "  " * ("<\n" in BLOCKS[name])))
    head = ""
    if "verb" in surroundings:
        head, body = f"verb deploy <\n{indent(body, '  ')}\n>\n", "deploy"
    pace = "in parallel" if "parallel" in surroundings else "serially"
    groups = [hosts[:1], hosts[1:]] if "canary" in surroundings and len(hosts) > 1 else [hosts]
    return head + "".join(f"on '{','.join(group)}' {pace} <\n{indent(body, '  ')}\n>\n" for group in groups)
