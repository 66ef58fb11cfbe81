package skep.bootstrap.plan;

import java.time.Duration;
import skep.bootstrap.host.FactsScript;
import skep.bootstrap.host.HostFacts;
import skep.text.Hashes;

/// Scripts of the steps. {@link #undo} contains everything that they create.
final class HostScripts {
  static final String LAUNCHER = "/usr/local/bin/skep";
  static final String SUPERVISOR = "/opt/skep/supervise";
  static final String UNIT = "/etc/systemd/system/skep.service";
  static final String NAMESPACE_UNIT = "/etc/systemd/system/skep-netns.service";
  static final String INIT = "/etc/init.d/skep";
  static final String NEEDRESTART = "/etc/needrestart/conf.d/skep.conf";
  static final Duration SHORT_LIMIT = Duration.ofSeconds(60);

  /// Stops every daemon, however it was started, and waits for its end.
  private static final String STOP =
      """
      if [ -d /run/systemd/system ]; then systemctl stop skep.service 2>/dev/null; fi
      if [ -s /run/skep-supervisor.pid ]; then
        s=$(cat /run/skep-supervisor.pid)
        if grep -q supervise "/proc/$s/cmdline" 2>/dev/null; then
          kill -TERM "$s"
          for _ in $(seq 900); do [ -d "/proc/$s" ] || break; sleep 0.1; done
        fi
        rm -f /run/skep-supervisor.pid
      fi
      for f in $(grep -l 'skep[.]Main' /proc/[0-9]*/cmdline 2>/dev/null); do
        tr '\\0' ' ' <"$f" | grep -q 'skep[.]Main daemon' || continue
        p=${f%/cmdline}; p=${p#/proc/}
        kill -TERM "$p"
        for _ in $(seq 900); do [ -d "/proc/$p" ] || break; sleep 0.1; done
      done
      """;

  /// Stops the proxies, which outlive a daemon. Without their directory none is restarted, and the
  /// standby resolver exits.
  private static final String STOP_PROXIES =
      """
      if [ -d /run/systemd/system ]; then systemctl stop 'skep-proxy-*'; fi
      rm -rf /run/skep-proxy /run/skep-resolver
      [ -e /run/skep-copier/frozen ] || rm -rf /run/skep-copier
      for f in $(grep -l '_[_]proxy' /proc/[0-9]*/cmdline 2>/dev/null); do
        tr '\\0' ' ' <"$f" | grep -q 'skep[.]Main __proxy /run/skep-proxy ' || continue
        p=${f%/cmdline}; p=${p#/proc/}
        kill -TERM "$p"
        for _ in $(seq 100); do [ -d "/proc/$p" ] || break; sleep 0.1; done
        kill -KILL "$p" 2>/dev/null || true
      done
      """;

  private static final String START =
      """
      if [ -d /run/systemd/system ]; then
        systemctl daemon-reload
        systemctl enable --now skep.service
      elif [ -e /run/openrc/softlevel ]; then
        rc-service skep zap
        rc-service skep start
      else
        setsid sh /opt/skep/supervise </dev/null >/dev/null 2>&1 &
      fi
      """;

  /// Waits for the daemon's socket. On failure, prints the end of its log as one line, without
  /// stack frames and the repetitions of a restart loop.
  private static final String ANSWERS =
      """
      since=$(($(date +%s) - 10))
      for _ in $(seq 1200); do [ -S /run/skep/skep.sock ] && break; sleep 0.1; done
      if [ ! -S /run/skep/skep.sock ]; then
        if [ -d /run/systemd/system ]; then
          log='journalctl -u skep'
          end() { journalctl -q --no-pager -o cat -n 200 --since "@$since" "$@" 2>/dev/null; }
          text=$(end -t skep)
          [ -n "$text" ] || text=$(end -u skep.service)
        else
          log=/var/log/skep.log
          text=$(tail -n 200 $log 2>/dev/null)
        fi
        text=$(printf '%s\\n' "$text" | grep -Ev '^[[:space:]]+(at |[.]{3} )|^#?[[:space:]]*$' | tail -n 12 |
          awk '!seen[$0]++ { printf "%s%s", separator, substr($0, 1, 300); separator = " | " }')
        printf 'no socket after 2 minutes; %s ends with: %s\\n' "$log" "${text:-nothing}" >&2
        exit 1
      fi
      """;

  private HostScripts() {}

  /// Runs `docker` for root, and for the user who became root by sudo.
  private static final String DOCKER_OF_EACH =
      """
      docker_of() {
        u=$1; shift
        if [ "$u" = root ]; then HOME=~root docker "$@"
        else sudo -n -H -u "$u" docker "$@"; fi
      }
      """;

  private static final String CONTEXT_HOST =
      "docker_of \"$u\" context inspect -f '{{.Endpoints.docker.Host}}' skep 2>/dev/null";

  /// Creates a context of Docker's client that leads to skep's socket. One that somebody else made
  /// under this name is kept.
  static Work.Shell dockerContext() {
    var isThere =
        DOCKER_OF_EACH
            + "for u in root ${SUDO_USER:-}; do command -v docker >/dev/null || break; "
            + CONTEXT_HOST
            + " >&2 || exit 1; done";
    var create =
        DOCKER_OF_EACH
            + """
            command -v docker >/dev/null || exit 0
            for u in root ${SUDO_USER:-}; do
              eval "meta=~$u/.docker/contexts/meta/%s/meta.json"
              [ -s "$meta" ] || rm -f "$meta" 2>/dev/null || true # emptied by a power cut
              %s >/dev/null ||
                docker_of "$u" context create skep --description "the swarm, and this host's containers" \\
                  --docker host=unix:///run/skep/skep.sock >/dev/null
              [ ! -r "$meta" ] || sync -f "$meta"
            done
            """
                .formatted(hash("skep"), CONTEXT_HOST);
    return new Work.Shell(isThere, create, isThere, SHORT_LIMIT);
  }

  private static final String REMOVE_CONTEXT =
      DOCKER_OF_EACH
          + """
          unset DOCKER_HOST # Otherwise Docker would leave the removed context selected.
          for u in root ${SUDO_USER:-}; do
            command -v docker >/dev/null || break
            if [ "$(%s)" = unix:///run/skep/skep.sock ]; then docker_of "$u" context rm -f skep >/dev/null; fi
          done
          """
              .formatted(CONTEXT_HOST);

  static String hash(String text) {
    return Hashes.sha256Hex(text);
  }

  static String launcher() {
    return FactsScript.resource("launch.sh");
  }

  static String supervisor() {
    return FactsScript.resource("supervise.sh");
  }

  static String unit() {
    return FactsScript.resource("skep.service");
  }

  static String namespaceUnit() {
    return FactsScript.resource("skep-netns.service");
  }

  static String needrestart() {
    return FactsScript.resource("needrestart.conf");
  }

  static String init(HostFacts.Platform platform) {
    return FactsScript.resource(platform.init().equals("openrc") ? "skep.openrc" : "skep.init");
  }

  /// Writes a file atomically and durably.
  static String write(String path, String mode, String text) {
    return """
    mkdir -p "$(dirname %1$s)"
    cat >%1$s.new <<'SKEP_END_OF_FILE'
    %3$sSKEP_END_OF_FILE
    chmod %2$s %1$s.new
    sync -d %1$s.new
    mv -f %1$s.new %1$s
    sync -d "$(dirname %1$s)"
    """
        .formatted(path, mode, text.endsWith("\n") ? text : text + "\n");
  }

  static String isWritten(String path, String text) {
    return "[ \"$(sha256sum %s 2>/dev/null | cut -d' ' -f1)\" = %s ]".formatted(path, hash(text));
  }

  static Work.Shell file(String path, String mode, String text) {
    var isWritten = isWritten(path, text);
    return new Work.Shell(isWritten, write(path, mode, text), isWritten, SHORT_LIMIT);
  }

  /// On RHEL and its relatives, sudo does not search `/usr/local/bin`.
  private static final String LINK_FOR_SUDO =
      "if sudo -n printenv PATH | grep -qv /usr/local/bin; then ln -s ../local/bin/skep /usr/bin/skep || true; fi\n";

  /// An existing command of the same name is kept, and restored by `reset`.
  static Work.Shell launcherFile() {
    var keep =
        "if [ -s %1$s ] && [ ! -e /opt/skep/skep.before ] && ! grep -q skep.Main %1$s; then cp -p %1$s /opt/skep/skep.before; sync -f /opt/skep; fi\n"
            .formatted(LAUNCHER);
    var plain = file(LAUNCHER, "0755", launcher());
    return new Work.Shell(
        plain.probe(), LINK_FOR_SUDO + keep + plain.action(), plain.verify(), plain.limit());
  }

  static Work.Shell service(HostFacts.Platform platform) {
    if (platform.isSystemd()) {
      // `swarm leave` disables it.
      var isEnabled =
          isWritten(NAMESPACE_UNIT, namespaceUnit())
              + " && "
              + isWritten(UNIT, unit())
              + " && systemctl is-enabled --quiet skep.service";
      var enable =
          write(NAMESPACE_UNIT, "0644", namespaceUnit())
              + write(UNIT, "0644", unit())
              + "systemctl daemon-reload\nsystemctl enable skep.service";
      return new Work.Shell(isEnabled, enable, isEnabled, SHORT_LIMIT);
    }
    var supervisor = file(SUPERVISOR, "0755", supervisor());
    var init = file(INIT, "0755", init(platform));
    var atBoot =
        """
        if command -v rc-update >/dev/null; then rc-update add skep default || true
        elif command -v update-rc.d >/dev/null; then update-rc.d skep defaults >/dev/null 2>&1 || true
        elif command -v chkconfig >/dev/null; then chkconfig --add skep || true; fi
        """;
    return new Work.Shell(
        supervisor.probe() + " && " + init.probe(),
        supervisor.action() + init.action() + atBoot,
        supervisor.probe() + " && " + init.probe(),
        SHORT_LIMIT);
  }

  static String activate(String directory) {
    return """
    ln -sfn versions/%1$s /opt/skep/current.new && sync -f /opt/skep &&
      mv -Tf /opt/skep/current.new /opt/skep/current && sync -d /opt/skep || exit 1
    """
        .formatted(directory);
  }

  static Work.Shell activation(String directory) {
    var isActive = "[ \"$(readlink /opt/skep/current)\" = versions/%s ]".formatted(directory);
    return new Work.Shell(isActive, activate(directory), isActive, SHORT_LIMIT);
  }

  /// Also replaces a daemon that was started by hand.
  static Work.Shell start() {
    return new Work.Shell(
        "false", STOP + "rm -f /run/skep/skep.sock\n" + START, ANSWERS, Duration.ofMinutes(4));
  }

  /// The ports of a release without a proxy process stay open during a restart by systemd, not
  /// between a stop and a start.
  static String restart() {
    return """
    rm -f /run/skep/skep.sock
    if systemctl is-active --quiet skep.service 2>/dev/null; then
      systemctl daemon-reload
      systemctl enable skep.service
      systemctl restart skep.service
    else
    """
        + STOP
        + START
        + "fi\n"
        + ANSWERS;
  }

  /// Restarts the daemon with another version, whatever the swarm's health is.
  static Work.Shell upgrade(String directory) {
    var restart = "set +e\n" + activate(directory) + restart();
    return new Work.Shell("false", restart, "true", Duration.ofMinutes(4));
  }

  /// Neither starts nor restarts the Engine.
  static Work.Shell dockerEnable(HostFacts.Platform platform) {
    var isEnabled = FactsScript.DOCKER_BOOT + "[ \"$(docker_at_boot)\" = yes ]";
    var enable = platform.isSystemd() ? "systemctl enable docker" : "rc-update add docker default";
    return new Work.Shell(isEnabled, enable, isEnabled, SHORT_LIMIT);
  }

  static Work.Shell dockerStart() {
    var answers = "docker info >/dev/null 2>&1";
    var start =
        """
        if [ -d /run/systemd/system ]; then systemctl enable --now docker
        elif command -v rc-service >/dev/null; then rc-update add docker default; rc-service docker start
        elif [ -x /etc/init.d/docker ]; then
          service docker start || true
          for _ in $(seq 20); do docker info >/dev/null 2>&1 && break; sleep 0.3; done
          docker info >/dev/null 2>&1 || setsid dockerd </dev/null >>/var/log/dockerd.log 2>&1 &
        else setsid dockerd </dev/null >>/var/log/dockerd.log 2>&1 &
        fi
        """;
    return new Work.Shell(
        answers,
        start,
        "for _ in $(seq 100); do " + answers + " && exit 0; sleep 0.3; done; exit 1",
        Duration.ofSeconds(90));
  }

  /// The script that undoes a kind of step. Docker stays unless it reports that it has no
  /// container.
  static String undo(String id) {
    return switch (id) {
      case "docker.install" ->
          "if containers=$(docker ps -aq 2>/dev/null) && [ -z \"$containers\" ] &&"
              + " command -v apt-get >/dev/null; then apt-get -y -q remove docker.io; else echo 'docker stays'; fi";
      case "service.start" ->
          STOP
              + STOP_PROXIES
              + "if [ -d /run/systemd/system ]; then systemctl stop 'skep-socket-*' 'skep-docker-*'; fi\n"
              + "rm -rf /run/skep";
      case "service.install" ->
          "if [ -d /run/systemd/system ]; then systemctl disable skep.service; fi\n"
              + "if command -v rc-update >/dev/null; then rc-update del skep default; fi\n"
              + "if command -v update-rc.d >/dev/null; then update-rc.d -f skep remove >/dev/null"
              + " 2>&1; fi\n"
              + "if [ -d /run/systemd/system ]; then systemctl stop skep-netns.service; fi\n"
              + "if [ -e /run/netns/skep ]; then ip netns del skep; fi\n"
              + "rm -f %s %s %s %s\n".formatted(UNIT, NAMESPACE_UNIT, INIT, SUPERVISOR)
              + "if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi; true";
      case "needrestart.exempt" ->
          "rm -f %s && { rmdir /etc/needrestart/conf.d /etc/needrestart 2>/dev/null || true; }"
              .formatted(NEEDRESTART);
      case "launcher.install" ->
          "[ \"$(readlink /usr/bin/skep)\" != ../local/bin/skep ] || rm /usr/bin/skep\n"
              + "rm -f %1$s; if [ -e /opt/skep/skep.before ]; then mv /opt/skep/skep.before %1$s; fi"
                  .formatted(LAUNCHER);
      case FirewallPlan.ALLOW -> FirewallPlan.undo();
      case "docker.context" -> REMOVE_CONTEXT;
      case "version.activate" ->
          "[ ! -L /run/skep-bootstrap.lock ] || rm /run/skep-bootstrap.lock\n"
              + "rm -f /opt/skep/current";
      case "version.bring" -> "rm -rf /opt/skep/versions /opt/skep/incoming";
      case "runtime.bring" -> "rm -rf /opt/skep/runtimes";
      default -> "";
    };
  }

  /// Runs after everything else was undone.
  static String forget() {
    return "if [ -d /var/lib/skep-access ]; then userdel -f skep-access || deluser skep-access; fi"
        + " >/dev/null 2>&1; rm -rf /var/lib/skep-access;"
        + " rmdir /opt/skep 2>/dev/null; rm -rf /var/lib/skep/* /var/log/skep.log /var/cache/skep;"
        + " rmdir /var/lib/skep 2>/dev/null; true";
  }
}
