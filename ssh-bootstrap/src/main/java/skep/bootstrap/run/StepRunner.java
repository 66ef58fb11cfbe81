package skep.bootstrap.run;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.host.Script;
import skep.bootstrap.plan.BootstrapPlan.BootstrapStep;
import skep.bootstrap.plan.Work;
import skep.bootstrap.run.RunContext.WaitLimits;
import skep.text.Failures;

/// Carries out one step: checks whether it is already done, does it, verifies the result, and
/// writes both journals.
final class StepRunner {
  private static final Duration RESTART_LIMIT = Duration.ofMinutes(4);

  /// Time for a restart during which the node is not marked Down.
  private static final Duration AWAITED = Duration.ofSeconds(110);

  /// The first requests that a slow node forwards to the leader time out.
  private static final int ANNOUNCE_ATTEMPTS = 20;

  private static final String JOURNAL = "/var/lib/skep/bootstrap.jsonl";
  private static final int ALREADY = 77;

  private final RunContext context;
  private final WaitLimits limits;

  StepRunner(RunContext context, WaitLimits limits) {
    this.context = context;
    this.limits = limits;
  }

  /// @return whether anything was changed
  boolean run(BootstrapStep step) throws HostException {
    var host = context.host(step.host());
    write(step, "begin");
    context.listener().step(step.host(), step.id(), step.title(), "begin", "");
    if (step.costOfSkipping().isPresent() && step.work() instanceof Work.Shell shell) {
      return attempt(host, step, shell);
    }
    return finished(
        step,
        switch (step.work()) {
          case Work.Shell shell -> shell(host, step, shell);
          case Work.Bring bring -> bring(host, step, bring);
          case Work.Found found -> found(host, step, found);
          case Work.Join join -> join(host, step, join);
          case Work.Rejoin rejoin -> rejoin(host, rejoin);
          case Work.Promote _ -> promote(host, step);
          case Work.Label label -> label(host, label);
          case Work.Encrypt encrypt -> encrypt(encrypt);
          case Work.Roll roll -> roll(host, step, roll);
        });
  }

  private boolean attempt(RemoteHost host, BootstrapStep step, Work.Shell work) {
    try {
      return finished(step, shell(host, step, work));
    } catch (HostException e) {
      write(step, "skipped");
      context.listener().step(step.host(), step.id(), step.title(), "skipped", "");
      context.listener().warn(step.host(), e.text() + "; " + step.costOfSkipping().orElseThrow());
      return false;
    }
  }

  private boolean finished(BootstrapStep step, boolean isChanged) {
    var state = isChanged ? "done" : "already";
    write(step, state);
    context.listener().step(step.host(), step.id(), step.title(), state, "");
    return isChanged;
  }

  private void write(BootstrapStep step, String state) {
    context.journal().write(context.journal().line(step.host(), step.id(), state));
  }

  /// A command that appends to the host's journal, durably: `reset` undoes only what is in there.
  private String noted(BootstrapStep step, String state) {
    return "mkdir -p -m 0700 /var/lib/skep; printf '%s\\n' "
        + Script.quoted(context.journal().line(step.host(), step.id(), state))
        + " >>"
        + JOURNAL
        + "; sync -d %s /var/lib/skep".formatted(JOURNAL);
  }

  private void note(RemoteHost host, BootstrapStep step, String state) throws HostException {
    host.run(Script.asRoot(noted(step, state)));
  }

  private boolean shell(RemoteHost host, BootstrapStep step, Work.Shell work) throws HostException {
    var script =
        """
        if ( %s
        ) >/dev/null 2>&1; then exit %d; fi
        %s
        ( set -e
        %s
        ) >/tmp/skep-step.$$ 2>&1; rc=$?
        if [ $rc = 0 ]; then ( %s
        ) >>/tmp/skep-step.$$ 2>&1; rc=$?; fi
        if [ $rc = 0 ]; then %s >>/tmp/skep-step.$$ 2>&1; rc=$?; fi
        if [ $rc = 0 ]; then %s; else %s; tail -n 3 /tmp/skep-step.$$ >&2; fi
        rm -f /tmp/skep-step.$$
        exit $rc
        """
            .formatted(
                work.probe(),
                ALREADY,
                noted(step, "begin"),
                work.action(),
                work.verify(),
                Script.SYNC,
                noted(step, "done"),
                noted(step, "failed"));
    var outcome = host.run(Script.asRoot(script).within(work.limit()).alone());
    if (outcome.exit() == ALREADY) {
      return false;
    }
    if (!outcome.isOk()) {
      throw new HostException(
          Reason.FAILED, step.title() + ": " + outcome.complaint(), "fix it, then resume");
    }
    return true;
  }

  private boolean bring(RemoteHost host, BootstrapStep step, Work.Bring work) throws HostException {
    var file =
        Optional.ofNullable(context.cargo().get(work.cargo()))
            .orElseThrow(() -> new IllegalStateException("nothing to bring for " + step.id()));
    if (host.run(Script.asRoot(work.probe())).isOk()) {
      return false;
    }
    note(host, step, "begin");
    long total = size(file);
    Upload.bring(
        host,
        file,
        work,
        sent -> context.listener().upload(step.host(), work.cargo().name(), sent, total));
    note(host, step, "done");
    return true;
  }

  private static long size(Path file) throws HostException {
    try {
      return Files.size(file);
    } catch (IOException e) {
      throw new HostException(
          Reason.FAILED, "cannot read " + file + ": " + Failures.message(e), "");
    }
  }

  private boolean found(RemoteHost host, BootstrapStep step, Work.Found work) throws HostException {
    if (context.admin().membership(host).isMember()) {
      return false;
    }
    note(host, step, "begin");
    context.admin().found(host, work);
    await(step, host, "the swarm takes writes", SwarmAdmin.Health::isWritable);
    note(host, step, "done");
    return true;
  }

  private boolean join(RemoteHost host, BootstrapStep step, Work.Join work) throws HostException {
    if (context.admin().membership(host).isMember()) {
      return false;
    }
    var manager = manager(step.host());
    note(host, step, "begin");
    context.listener().waiting(step.host(), "it has joined the swarm");
    context.admin().join(host, work, manager.host(), manager.address());
    await(
        step,
        manager.host(),
        "it has caught up",
        work.role() == skep.bootstrap.inventory.Inventory.Role.MANAGER
            ? hasVote(context.admin().membership(host).node())
            : SwarmAdmin.Health::isWritable);
    note(host, step, "done");
    return true;
  }

  private boolean rejoin(RemoteHost host, Work.Rejoin work) throws HostException {
    context.admin().rejoin(host, context.host(work.manager()));
    return true;
  }

  private boolean promote(RemoteHost host, BootstrapStep step) throws HostException {
    var membership = context.admin().membership(host);
    if (membership.isManager()) {
      return false;
    }
    var manager = manager(step.host());
    note(host, step, "begin");
    context.admin().promote(manager.host(), membership.node());
    await(step, manager.host(), "it has a vote", hasVote(membership.node()));
    note(host, step, "done");
    return true;
  }

  private static Predicate<SwarmAdmin.Health> hasVote(String node) {
    return health -> health.isWritable() && health.voting().contains(node);
  }

  private boolean label(RemoteHost host, Work.Label work) throws HostException {
    var membership = context.admin().membership(host);
    if (membership.labels().entrySet().containsAll(work.labels().entrySet())) {
      return false;
    }
    context.admin().label(manager("").host(), membership.node(), work);
    return true;
  }

  private boolean encrypt(Work.Encrypt work) throws HostException {
    context.admin().encrypt(manager("").host(), work.isOn());
    return true;
  }

  /// Begins only when all nodes are healthy, and ends when they are again. So two nodes are never
  /// down at the same time.
  private boolean roll(RemoteHost host, BootstrapStep step, Work.Roll work) throws HostException {
    // A worker may be allowed to see only its own node.
    var manager = isManager(host) ? host : manager("").host();
    await(
        step,
        manager,
        "all nodes are healthy before it restarts",
        health -> health.isWholeBut(context.away()));
    note(host, step, "begin");
    // A worker passes the leader's own status on.
    var own = context.admin().health(host);
    if (isManager(host) && own.isSelfLeader() && own.voting().size() > 1) {
      handOver(host);
    }
    announceRestart(host);
    var outcome =
        host.run(
            Script.asRoot(work.activate() + "\n" + work.restart()).within(RESTART_LIMIT).alone());
    if (!outcome.isOk()) {
      throw new HostException(
          Reason.FAILED,
          "its daemon did not start again: " + outcome.complaint(),
          "see /var/log/skep.log or `journalctl -u skep` there");
    }
    await(step, host, "it is healthy again", health -> health.isWholeBut(context.away()));
    await(
        step, manager, "all nodes are healthy again", health -> health.isWholeBut(context.away()));
    note(host, step, "done");
    return true;
  }

  /// Transfers leadership, which avoids an election.
  private void handOver(RemoteHost host) {
    try {
      context.admin().handOver(host);
    } catch (HostException e) {
      context.listener().say("the leadership was not handed over: " + e.text());
    }
  }

  /// Announced last, because a leader that is about to stop could lose it.
  private void announceRestart(RemoteHost host) throws HostException {
    for (int attempt = 1; ; attempt++) {
      try {
        context.admin().announceRestart(host, AWAITED);
        return;
      } catch (HostException e) {
        if (attempt == ANNOUNCE_ATTEMPTS) {
          context.listener().say("tasks may move while it restarts: " + e.text());
          return;
        }
      }
      limits.pause();
    }
  }

  private record Manager(RemoteHost host, String address) {}

  /// A manager other than `notThis`.
  private Manager manager(String notThis) throws HostException {
    for (var entry : context.hosts().entrySet()) {
      if (!entry.getKey().equals(notThis) && isManager(entry.getValue())) {
        return new Manager(entry.getValue(), context.addresses().getOrDefault(entry.getKey(), ""));
      }
    }
    throw new HostException(
        Reason.FAILED,
        "none of the hosts is a manager that answers",
        "see `skep bootstrap status`");
  }

  private boolean isManager(RemoteHost host) {
    try {
      var membership = context.admin().membership(host);
      return membership.isManager() && membership.state().equals("active");
    } catch (HostException _) {
      return false;
    }
  }

  /// Waits until the swarm is healthy, as seen by a host.
  private void await(
      BootstrapStep step, RemoteHost host, String goal, Predicate<SwarmAdmin.Health> isGood)
      throws HostException {
    context.listener().waiting(step.host(), goal);
    limits.await(
        goal,
        () ->
            Optional.of(context.admin().health(host))
                .filter(isGood.negate())
                .map(SwarmAdmin.Health::text));
  }
}
