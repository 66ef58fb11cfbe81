package skep.project.up;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.Question;
import skep.common.UserError;
import skep.common.VolumesApi;
import skep.common.WorkingDirectory;
import skep.compose.ComposeApp;
import skep.model.Node;
import skep.model.Service;
import skep.model.StackOrigin.InPlaceSite;
import skep.project.data.CopiedPath;
import skep.project.origin.OriginList;
import skep.project.origin.ThisNode;
import skep.project.stack.SpecJson;
import skep.project.up.UpOptions.SiteWish;
import skep.protocol.tree.Utf8Paths;

/// Decides whether a project runs in place.
///
/// @param givenName the value of `-p`; empty: none
record SiteChoice(
    PlanContext context, ThisNode here, boolean isDry, SiteWish wish, String givenName) {
  /// Changes nothing.
  ///
  /// @param deployed the services that the stack has now
  /// @throws UserError if the project would start on other data than it had
  SiteChange decide(ComposeApp app, List<Service> deployed) {
    var stored = OriginList.site(context, app.name());
    var chosen = stored.isPresent() ? ofInPlace(app, stored.get()) : ofOther(app, deployed);
    if (chosen.isPresent()) {
      here.requireNoComposeContainers(app.name());
    }
    return new SiteChange(app.name(), stored, chosen);
  }

  private Optional<InPlaceSite> ofInPlace(ComposeApp app, InPlaceSite stored) {
    var node = here.find();
    boolean isThere =
        node.filter(it -> it.id().equals(stored.nodeId())).isPresent()
            && Utf8Paths.text(here.directory(app)).equals(stored.directory());
    if (!isThere && wish == SiteWish.THIS_DIRECTORY) {
      return Optional.of(establish(app));
    }
    var runs = "%s runs in place, in %s".formatted(app.name(), stored.text());
    if (!isThere) {
      throw node.isEmpty()
          ? refusal(
              runs + ", and this command does not run on that node",
              "run it there, where `skep up --movable` lets you deploy from anywhere")
          : refusal(
              "%s, and this is %s on %s%s"
                  .formatted(
                      runs,
                      Utf8Paths.text(here.directory(app)),
                      node.get().name(),
                      hasRejoined(node.get(), stored) ? ", which has joined again" : ""),
              "if this directory has the project's data now, run `skep up --use-directory`");
    }
    if (wish == SiteWish.NOT_IN_PLACE) {
      throw refusal(runs, "`skep up --movable` moves its data into volumes");
    }
    if (wish != SiteWish.MOVABLE) {
      return Optional.of(stored);
    }
    requireSameFiles(node.orElseThrow(), app);
    var copies = copies(app);
    if (!copies.isEmpty()) {
      throw refusal(
          "volumes still have earlier data of " + CopiedPath.shown(copies),
          "delete it with `skep volume rm %s`".formatted(CopiedPath.volumeNames(copies)));
    }
    return Optional.empty();
  }

  private static boolean hasRejoined(Node node, InPlaceSite stored) {
    return node.name().equals(stored.node()) && !node.id().equals(stored.nodeId());
  }

  private Optional<InPlaceSite> ofOther(ComposeApp app, List<Service> deployed) {
    var wish = this.wish;
    if (wish == SiteWish.UNSTATED && mayAsk(app, deployed)) {
      context.warn(
          """
          %1$s mounts paths of its directory, and this machine is a node.
            In place:  services use the directory itself, as under Docker Compose, and stay on this node.
            Otherwise: they use copies and can move to other nodes, but the directory never gets their data.
          --in-place and --no-in-place answer this in advance.\
          """
              .formatted(app.name()));
      wish =
          context.answer(new Question.Confirm(app.name(), "Run it in place?"))
              ? SiteWish.IN_PLACE
              : SiteWish.NOT_IN_PLACE;
    }
    if (List.of(SiteWish.UNSTATED, SiteWish.NOT_IN_PLACE, SiteWish.MOVABLE).contains(wish)) {
      return Optional.empty();
    }
    var site = establish(app);
    var copies = copies(app);
    if (!copies.isEmpty() && (wish != SiteWish.THIS_DIRECTORY || !deployed.isEmpty())) {
      throw refusal(
          "the data of %s is in volumes, and not in %s"
              .formatted(app.name(), CopiedPath.shown(copies)),
          "to run it in place with that data, run `skep down`, `skep compose fetch` and `skep up --use-directory`");
    }
    if (wish == SiteWish.AS_COMPOSE && exists(app, deployed)) {
      throw refusal(
          "%s was deployed as a movable project, and `docker compose` deploys only in place"
              .formatted(app.name()),
          "go on with `skep compose`, or convert it with `skep up --in-place`");
    }
    if (!copies.isEmpty()) {
      context.warn(
          "note: the earlier data of %s stays in volumes until `skep volume rm %s`"
              .formatted(CopiedPath.shown(copies), CopiedPath.volumeNames(copies)));
    }
    return Optional.of(site);
  }

  private boolean exists(ComposeApp app, List<Service> deployed) {
    return !deployed.isEmpty() || OriginList.of(context, app.name()).isPresent();
  }

  /// The conditions that need no request come first.
  private boolean mayAsk(ComposeApp app, List<Service> deployed) {
    return context.canAsk()
        && !isDry
        && mountsOwnPath(app)
        && !exists(app, deployed)
        && copies(app).isEmpty()
        && here.find().filter(node -> here.sees(node, here.directory(app))).isPresent();
  }

  private boolean mountsOwnPath(ComposeApp app) {
    return app.specs().services().values().stream()
        .flatMap(spec -> SpecJson.mounts(spec).stream())
        .filter(mount -> mount.parsed().type().equals("bind"))
        .map(mount -> Utf8Paths.of(mount.source()))
        .anyMatch(path ->
            !path.isAbsolute()
                || WorkingDirectory.withoutLink(path, context.environment())
                    .startsWith(here.directory(app)));
  }

  private List<CopiedPath> copies(ComposeApp app) {
    return CopiedPath.of(app.name(), context.get(VolumesApi.list()));
  }

  private InPlaceSite establish(ComposeApp app) {
    var node =
        here.find()
            .orElseThrow(() ->
                refusal(
                    "a project runs in place only if the command runs on a node, and this one reaches the swarm through "
                        + context.place(),
                    "put the project on a node, and run the command there"));
    requireSameFiles(node, app);
    return new InPlaceSite(node.id(), node.name(), Utf8Paths.text(here.directory(app)));
  }

  private void requireSameFiles(Node node, ComposeApp app) {
    if (!here.sees(node, here.directory(app))) {
      throw refusal(
          "the node %s does not have this machine's directory %s"
              .formatted(node.name(), Utf8Paths.text(here.directory(app))),
          "run the command on the node itself, outside a container");
    }
  }

  /// Without the name, the commands of the fix would mean another stack.
  private UserError refusal(String cause, String fix) {
    var named =
        givenName.isEmpty()
            ? fix
            : fix.replaceAll(
                "`skep (up|down|compose)\\b", "$0 -p " + Matcher.quoteReplacement(givenName));
    return new UserError(Exit.CONFLICT, cause, named + "; nothing was changed");
  }
}
