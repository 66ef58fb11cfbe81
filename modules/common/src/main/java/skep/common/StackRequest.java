package skep.common;

import skep.model.ModelJson;
import skep.protocol.StackDocument.StackChanges;

/// The request that changes all services of a stack at once. Only `StackWrite` in the module
/// `project` sends it. Immutable.
public final class StackRequest {
  private final CallPath target;

  /// `StackWrite` says what each parameter means.
  public enum StackParameter {
    BASIS("basis"),
    CANARY("canary"),
    CHANGE_SITE("changeSite"),
    DRY_RUN("dryRun"),
    EDIT("edit"),
    IGNORE_CLUSTERS("ignoreClusters"),
    INTERRUPT("interrupt"),
    PRUNE("prune"),
    SPARE("spare"),
    TAKE_BACK("takeBack"),
    URL_TIMEOUT("urlTimeout"),
    USE_FILE("useFile");

    private final String wire;

    StackParameter(String wire) {
      this.wire = wire;
    }
  }

  StackRequest(CallPath target) {
    this.target = target;
  }

  public static StackRequest of(String stack) {
    return new StackRequest(CallPath.of("skep", "stacks", stack));
  }

  public StackRequest with(StackParameter parameter, String value) {
    return new StackRequest(target.with(parameter.wire, value));
  }

  public ApiWrite<StackChanges> write(String document) {
    return target.post(document, StackChanges.class);
  }

  /// Requests the changes that the leader would make, as a dry run.
  public ApiRead<StackChanges> preview(String document) {
    return target
        .flag("dryRun", true)
        .query(document)
        .map(body -> ModelJson.read(StackChanges.class, body));
  }
}
