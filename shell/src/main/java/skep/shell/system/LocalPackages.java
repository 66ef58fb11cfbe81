package skep.shell.system;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Map;
import java.util.function.Consumer;
import skep.base.Subprocess;
import skep.bootstrap.host.FactsScript;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.Script;
import skep.bootstrap.plan.EncryptionPlan;
import skep.bootstrap.plan.HostPackages;

/// Installs nftables and WireGuard on this host, with the scripts that bootstrap runs over SSH.
///
/// @param environment additional variables for those scripts
/// @param notes receives messages for the user, one line each
record LocalPackages(Map<String, String> environment, Consumer<String> notes) {
  void install(boolean isEncrypted) {
    try {
      var facts =
          FactsScript.read(run(FactsScript.platformScript()).out(), Instant.EPOCH, Instant.EPOCH);
      install(facts, isEncrypted);
    } catch (HostException e) {
      notes.accept("warning: cannot check this host's programs: " + e.text());
    }
  }

  private void install(HostFacts facts, boolean isEncrypted) {
    var programs = new ArrayList<String>();
    if (HostPackages.lacksNft(facts)) {
      programs.add("nft");
    }
    if (isEncrypted) {
      programs.addAll(HostPackages.missingForTunnel(facts));
    }
    if (programs.isEmpty() || facts.platform().packages().isEmpty()) {
      return;
    }
    notes.accept("installing " + HostPackages.names(facts.platform(), programs));
    if (programs.contains("wireguard-go")) {
      notes.accept("note: this host " + EncryptionPlan.SLOW);
    }
    var work = HostPackages.attempt(facts.platform(), programs);
    var outcome = run(new Script(work.action() + "\n" + work.verify(), true, work.limit()));
    if (!outcome.isOk()) {
      notes.accept("warning: " + outcome.complaint());
    }
  }

  private Script.Outcome run(Script script) {
    var result =
        Subprocess.of("sh")
            .environment(environment)
            .input(script.wrapped())
            .timeout(script.limit())
            .run();
    return new Script.Outcome(result.isOk() ? 0 : 1, result.stdout(), result.stderr());
  }
}
