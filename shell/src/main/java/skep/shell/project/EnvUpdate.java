package skep.shell.project;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.client.ApiException;
import skep.client.StackDocument.StackChanges;
import skep.compose.StackSpecs;
import skep.shell.env.DeployedProject;
import skep.shell.env.VariablePlan;
import skep.shell.kit.Arguments;
import skep.shell.kit.CommandContext;
import skep.shell.kit.Exit;
import skep.shell.kit.UserError;
import skep.shell.stack.StackDeploy;
import skep.shell.stack.StackDeploy.Resolve;

/// Changes a project's variables together with the services that use them, and waits for these.
record EnvUpdate(CommandContext context, Arguments arguments, String stack) {
  /// A rollout changes the versions of its services several times.
  private static final int ATTEMPTS = 8;

  private record Sent(VariablePlan plan, StackSpecs specs, StackChanges changes) {}

  Exit run(SortedMap<String, String> set, List<String> removed) {
    var sent = send(set, removed);
    var names = String.join(", ", set.isEmpty() ? removed : set.keySet());
    var verb =
        set.isEmpty()
            ? isDry() ? "would remove %s from %s" : "removed %s from %s"
            : isDry() ? "would store %s for %s" : "stored %s for %s";
    context.line(verb.formatted(names, stack));
    if (!sent.changes().changes().isEmpty()) {
      StackDeploy.show(context, sent.changes(), isDry() ? "WOULD" : "PLAN");
    } else if (!sent.specs().services().isEmpty()) {
      context.line("no service changes");
    }
    sent.plan().notes().forEach(note -> context.warn("note: " + note));
    StackDeploy.warn(context, sent.changes());
    if (isDry() || arguments.isOn("--no-wait") || sent.specs().services().isEmpty()) {
      return Exit.OK;
    }
    try {
      return StackDeploy.await(
          context,
          UpCommand.withDefaultTimeout(arguments),
          sent.specs(),
          sent.changes(),
          new TreeMap<>(),
          !arguments.has("--timeout"),
          _ -> false);
    } catch (UserError e) {
      context.warn(
          "note: the change of %s stays stored, also after a rollback; `skep env set` corrects it"
              .formatted(names));
      throw e;
    }
  }

  private boolean isDry() {
    return arguments.isOn("--dry-run");
  }

  /// Plans again if somebody else has changed the project meanwhile.
  private Sent send(SortedMap<String, String> set, List<String> removed) {
    for (int attempt = 1; ; attempt++) {
      var project = DeployedProject.read(context, stack);
      var unknown =
          removed.stream().filter(name -> !project.variables().values().containsKey(name)).toList();
      if (!unknown.isEmpty()) {
        throw new UserError(
            Exit.NOT_FOUND,
            "%s has no stored variable %s".formatted(stack, String.join(", ", unknown)),
            "see `skep env ls -p %s`; nothing was changed".formatted(stack));
      }
      var plan = new VariablePlan(project, set, removed);
      var specs = pinned(plan);
      try {
        return new Sent(plan, specs, project.send(context, specs, plan.change(), isDry()));
      } catch (ApiException e) {
        if (attempt == ATTEMPTS || e.kind().filter("OUT_OF_SEQUENCE"::equalsIgnoreCase).isEmpty()) {
          throw e;
        }
      }
    }
  }

  private StackSpecs pinned(VariablePlan plan) {
    var specs = plan.specs();
    if (plan.newImages().isEmpty()) {
      return specs;
    }
    var renamed = new TreeMap<>(specs.services());
    renamed.keySet().retainAll(plan.newImages());
    var all = new TreeMap<>(specs.services());
    all.putAll(
        RegistryImages.pinned(context, arguments, specs.withServices(renamed), Resolve.CHANGED)
            .services());
    return specs.withServices(all);
  }
}
