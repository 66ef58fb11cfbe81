package skep.bootstrap.run;

import java.time.Duration;
import java.util.List;
import skep.bootstrap.host.FactsScript;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.host.Script;
import skep.bootstrap.plan.BootstrapPlan;
import skep.bootstrap.run.RunContext.RunListener;

/// Undoes the steps in a host's journal, last step first, and nothing else.
public final class UndoRunner {
  private static final Duration LIMIT = Duration.ofMinutes(5);
  private static final String JOURNAL = "/var/lib/skep/bootstrap.jsonl";

  private final SwarmAdmin admin;
  private final RunListener listener;

  public UndoRunner(SwarmAdmin admin, RunListener listener) {
    this.admin = admin;
    this.listener = listener;
  }

  /// Reads the journal on a host; empty if skep has changed nothing there.
  public static List<Journal.Entry> journal(RemoteHost host) throws HostException {
    return Journal.read(host.run(Script.asRoot("cat " + JOURNAL + " 2>/dev/null")).out());
  }

  /// @param others managers that remain
  /// @return whether there was anything to undo
  public boolean undo(String name, RemoteHost host, List<RemoteHost> others) throws HostException {
    var entries = journal(host);
    if (entries.isEmpty()) {
      return false;
    }
    boolean hasJoined = entries.stream().anyMatch(entry -> entry.step().startsWith("swarm."));
    if (hasJoined) {
      tell(name, "swarm.leave", "begin");
      leave(host, others);
      tell(name, "swarm.leave", "done");
    }
    for (var undo : BootstrapPlan.undos()) {
      boolean isOurs = entries.stream().anyMatch(entry -> entry.step().equals(undo.id()));
      if (isOurs) {
        run(name, host, undo);
      }
      if (isOurs && undo.id().equals("service.start")) {
        // Only now: a running daemon restores its devices and rules.
        run(name, host, new BootstrapPlan.Undo("leftovers", FactsScript.resource("leftovers.sh")));
      }
    }
    run(name, host, BootstrapPlan.forgetting());
    return true;
  }

  private void tell(String host, String id, String state) {
    listener.step(
        host, id, id.equals("swarm.leave") ? "leave the swarm" : "remove skep", state, "");
  }

  private void leave(RemoteHost host, List<RemoteHost> others) throws HostException {
    try {
      admin.leave(host, others);
    } catch (HostException e) {
      if (e.reason() != Reason.UNREACHABLE) {
        throw e;
      }
      // A daemon that does not answer cannot leave the swarm; its files are removed anyway.
    }
  }

  private void run(String name, RemoteHost host, BootstrapPlan.Undo undo) throws HostException {
    tell(name, "undo " + undo.id(), "begin");
    var script = "(\n%s\n) && %s".formatted(undo.script(), Script.SYNC);
    var outcome = host.run(Script.asRoot(script).within(LIMIT));
    if (!outcome.isOk()) {
      throw new HostException(
          Reason.FAILED,
          "could not undo " + undo.id() + ": " + outcome.complaint(),
          "fix it, then run the same command again");
    }
    tell(name, "undo " + undo.id(), "done");
  }
}
