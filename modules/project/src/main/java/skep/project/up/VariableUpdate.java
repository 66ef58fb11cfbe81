package skep.project.up;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.common.VersionConflicts;
import skep.compose.StackSpecs;
import skep.core.deployments.VisitorTerms;
import skep.project.env.DeployedProject;
import skep.project.env.VariablePlan;
import skep.project.image.ImagePins;
import skep.project.image.ImagePins.Resolve;
import skep.project.image.RegistryImages;
import skep.project.image.RunningDigests;
import skep.project.stack.StackWrite;
import skep.protocol.StackDocument.StackChanges;

/// Changes a project's variables together with the services that use them.
///
/// @param interrupts whether a running one-shot of an earlier deployment is stopped
public record VariableUpdate(
    String stack,
    SortedMap<String, String> set,
    List<String> removed,
    boolean interrupts,
    VisitorTerms visitors,
    boolean isDry) {

  /// @param specs of the services that use the variables
  /// @param notes for people
  public record SentVariables(StackSpecs specs, StackChanges changes, List<String> notes) {}

  /// Omits the values, which may be secret.
  @Override
  public String toString() {
    return "VariableUpdate" + set.keySet();
  }

  /// Plans again if somebody else has changed the project meanwhile.
  public SentVariables send(ProjectContext context) {
    return VersionConflicts.retried(() -> planAndSend(context));
  }

  private SentVariables planAndSend(ProjectContext context) {
    var project = DeployedProject.read(context, stack);
    var unknown = removed.stream().filter(name -> !project.knows(name)).toList();
    if (!unknown.isEmpty()) {
      throw new UserError(
          Exit.NOT_FOUND,
          "%s has no stored variable %s".formatted(stack, String.join(", ", unknown)),
          "see `skep env ls -p %s`; nothing was changed".formatted(stack));
    }
    var plan = new VariablePlan(project, set, removed);
    var specs = pinned(context, plan);

    var write =
        new StackWrite(specs)
            .with(plan.change())
            .usingFiles(plan.givenFiles())
            .interrupting(interrupts);
    var changes = StepExecutor.deploy(context, write.judgedBy(visitors).dry(isDry));
    return new SentVariables(specs, changes, List.copyOf(plan.notes()));
  }

  private static StackSpecs pinned(ProjectContext context, VariablePlan plan) {
    var specs = plan.specs();
    if (plan.newImages().isEmpty()) {
      return specs;
    }
    var renamed = new TreeMap<>(specs.services());
    renamed.keySet().retainAll(plan.newImages());
    var all = new TreeMap<>(specs.services());
    all.putAll(
        RegistryImages.pinned(
                ImagePins.ofProject(context, false),
                specs.withServices(renamed),
                Resolve.CHANGED,
                true)
            .services());
    var deployed = context.get(ServicesApi.ofStack(specs.stack()));
    return RunningDigests.applied(context, specs.withServices(all), deployed, _ -> false);
  }
}
