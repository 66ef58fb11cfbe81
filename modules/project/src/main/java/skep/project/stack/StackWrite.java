package skep.project.stack;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.ProjectContext;
import skep.common.StackRequest;
import skep.common.StackRequest.StackParameter;
import skep.common.UserError;
import skep.common.VersionConflicts;
import skep.compose.StackSpecs;
import skep.core.deployments.VisitorTerms;
import skep.model.CanaryRule;
import skep.model.Limits;
import skep.model.ModelJson;
import skep.model.StackOrigin;
import skep.project.stack.StackBasis.OutdatedPlan;
import skep.protocol.ProjectChange;
import skep.protocol.StackDocument.StackChanges;
import skep.text.GoDuration;
import skep.text.JsonText;
import skep.text.Value;

/// The request that has the leader make a stack what a document says. The leader changes all
/// services at once, or none. Used for one request.
public final class StackWrite {
  private StackRequest request;
  private Value document;
  private Optional<StackBasis> basis = Optional.empty();

  public StackWrite(String stack, Value document) {
    this(StackRequest.of(stack), document);
  }

  /// @param document nothing for a rollback, whose specs the leader has
  public StackWrite(StackRequest request, Value document) {
    this.request = request;
    this.document = document;
  }

  public StackWrite(StackSpecs specs) {
    this(specs.stack(), specs.toValue());
  }

  /// Removes what is not in the document.
  ///
  /// @param spared names of services that stay nevertheless
  public StackWrite pruning(boolean prunes, Collection<String> spared) {
    if (prunes && !spared.isEmpty()) {
      set(StackParameter.SPARE, String.join(",", spared));
    }
    return flag(StackParameter.PRUNE, prunes);
  }

  /// The leader only says what it would change.
  public StackWrite dry(boolean isDry) {
    return flag(StackParameter.DRY_RUN, isDry);
  }

  /// Stops a one-shot of an earlier version that still runs, which the leader otherwise awaits.
  public StackWrite interrupting(boolean interrupts) {
    return flag(StackParameter.INTERRUPT, interrupts);
  }

  /// Lets the members of a cluster stop although other members are unhealthy.
  public StackWrite ignoringClusters(boolean ignores) {
    return flag(StackParameter.IGNORE_CLUSTERS, ignores);
  }

  /// Asks for a canary of each changed service, in place of what its file says.
  public StackWrite withCanary(Optional<CanaryRule> rule) {
    rule.ifPresent(given -> set(StackParameter.CANARY, given.toString()));
    return this;
  }

  public StackWrite judgedBy(VisitorTerms terms) {
    if (terms.urlTimeout().isPositive()) {
      set(StackParameter.URL_TIMEOUT, GoDuration.format(terms.urlTimeout()));
    }
    return flag(StackParameter.TAKE_BACK, terms.takesBack());
  }

  /// A version that is held or on trial stays so.
  public StackWrite editing() {
    return flag(StackParameter.EDIT, true);
  }

  /// Lets a stack that runs in place leave its node or directory.
  public StackWrite changingSite(boolean changes) {
    return flag(StackParameter.CHANGE_SITE, changes);
  }

  /// Gives these secrets and configs the document's data, even if a command has set theirs.
  public StackWrite usingFiles(Collection<String> names) {
    if (!names.isEmpty()) {
      set(StackParameter.USE_FILE, String.join(",", names));
    }
    return this;
  }

  /// Makes [#send] throw [OutdatedPlan] if the stack or its variables have changed. The basis
  /// counts as it is at that time, because earlier steps may renew it.
  public StackWrite plannedOn(StackBasis planned) {
    basis = Optional.of(planned);
    return this;
  }

  private StackWrite flag(StackParameter parameter, boolean isOn) {
    if (isOn) {
      set(parameter, "1");
    }
    return this;
  }

  private void set(StackParameter parameter, String value) {
    request = request.with(parameter, value);
  }

  public StackWrite with(ProjectChange project) {
    document = document.with("project", JsonText.read(ModelJson.write(project)));
    return this;
  }

  public StackWrite from(StackOrigin origin) {
    document = document.with("origin", JsonText.read(ModelJson.write(origin)));
    return this;
  }

  /// Moves the names of pushed images in the same write.
  ///
  /// @param references `name@digest`
  public StackWrite naming(List<String> references) {
    if (!references.isEmpty()) {
      document = document.with("images", Value.ofTexts(references));
    }
    return this;
  }

  /// Only the executor of steps calls this.
  public StackChanges send(ProjectContext context) {
    return send(text -> context.send(request.write(text)));
  }

  /// What the leader would change.
  public StackChanges preview(PlanContext context) {
    return send(text -> context.get(request.preview(text)));
  }

  private StackChanges send(Function<String, StackChanges> post) {
    var text = document.isPresent() ? JsonText.write(document) : "";
    var token = basis.flatMap(StackBasis::token);
    token.ifPresent(it -> set(StackParameter.BASIS, it));
    int bytes = text.getBytes(UTF_8).length;
    if (bytes > Limits.STACK_BYTES_MAX) {
      throw new UserError(
          Exit.FAILED,
          "the stack has %d kB with its secrets and configs; at most %d kB can be deployed at once"
              .formatted(bytes / 1024, Limits.STACK_BYTES_MAX / 1024),
          "create the largest first, with `skep config create NAME FILE`, and declare them as"
              + " external; nothing was changed");
    }
    try {
      return post.apply(text);
    } catch (ApiException e) {
      if (token.isPresent() && VersionConflicts.isConflict(e)) {
        throw new OutdatedPlan();
      }
      throw e;
    }
  }
}
