package skep.tui.model;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import skep.tui.lists.Ref;
import skep.watch.SwarmView.DaemonConnection;

/// Verbs of the actions menu.
public enum Verb {
  DRAIN('d', "drain: its tasks move elsewhere", Ref.Kind.NODE),
  DRAIN_WITHOUT_DATA('s', "drain, and stop the services of its volumes", Ref.Kind.NODE),
  PAUSE('p', "pause: no new tasks", Ref.Kind.NODE),
  ACTIVATE('a', "activate: tasks again", Ref.Kind.NODE),
  PROMOTE('m', "promote to manager", Ref.Kind.NODE),
  DEMOTE('w', "demote to worker", Ref.Kind.NODE),
  LABEL('l', "add a label ...", Ref.Kind.NODE),
  REBOOT_HOST('b', "reboot its host, and keep services running", Ref.Kind.NODE),
  REPLACE_HOST('x', "replace its host with a new one ...", Ref.Kind.NODE),
  REMOVE_NODE('r', "remove from the swarm", Ref.Kind.NODE),
  SCALE('s', "scale ...", Ref.Kind.SERVICE),
  IMAGE('i', "change the image ...", Ref.Kind.SERVICE),
  ROLL_BACK('b', "roll back to the version before", Ref.Kind.SERVICE),
  RESTART('f', "replace every task (update --force)", Ref.Kind.SERVICE),
  VARIABLE('v', "set a variable ...", Ref.Kind.SERVICE),
  STOP('p', "stop", Ref.Kind.SERVICE),
  START('t', "start", Ref.Kind.SERVICE),
  RUN_ONCE('c', "run a command in a new task ...", Ref.Kind.SERVICE),
  RUN_JOB('n', "run the job now", Ref.Kind.SERVICE),
  PUBLISH_PORT('l', "publish a port ...", Ref.Kind.SERVICE),
  PUBLISH_NAME('h', "publish a host name ...", Ref.Kind.SERVICE),
  WITHDRAW('w', "withdraw a port or a host name ...", Ref.Kind.SERVICE),
  FORWARD('d', "forward a port to this machine ...", Ref.Kind.SERVICE),
  REMOVE_SERVICE('r', "remove", Ref.Kind.SERVICE),
  PROJECT('o', "its project: releases, maintenance, backup ...", Ref.Kind.SERVICE),
  RELEASES('l', "list its releases", Ref.Kind.STACK),
  ROLL_BACK_PROJECT('b', "roll back to the last good release", Ref.Kind.STACK),
  RESTART_PROJECT('f', "restart its services", Ref.Kind.STACK),
  MAINTENANCE_ON('m', "turn maintenance on", Ref.Kind.STACK),
  MAINTENANCE_OFF('m', "turn maintenance off", Ref.Kind.STACK),
  BACK_UP('c', "back up its volumes now", Ref.Kind.STACK),
  VARIABLES('v', "list its variables", Ref.Kind.STACK),
  SET_VARIABLE('s', "set a variable ...", Ref.Kind.STACK),
  REMOVE_VARIABLE('x', "remove a variable ...", Ref.Kind.STACK),
  DIFF_STACK('d', "show what a deploy would change ...", Ref.Kind.STACK),
  DEPLOY_STACK('u', "deploy again ...", Ref.Kind.STACK),
  PREVIEW_UP('d', "show what `up` would change", Ref.Kind.STACK),
  UP('u', "build and deploy again with `up`", Ref.Kind.STACK),
  REMOVE_STACK('r', "remove", Ref.Kind.STACK),
  REMOVE_NETWORK('r', "remove", Ref.Kind.NETWORK),
  REMOVE_SECRET('r', "remove", Ref.Kind.SECRET),
  REMOVE_CONFIG('r', "remove", Ref.Kind.CONFIG),
  MOVE_VOLUME('m', "move it to another node ...", Ref.Kind.VOLUME),
  BACK_UP_VOLUME('b', "back it up ...", Ref.Kind.VOLUME),
  PROMOTE_VOLUME('s', "continue from its standby copy", Ref.Kind.VOLUME),
  HOME_VOLUME('h', "choose its home ...", Ref.Kind.VOLUME),
  PRUNE_VOLUME('p', "delete the copies set aside", Ref.Kind.VOLUME),
  REMOVE_VOLUME('r', "delete with its data", Ref.Kind.VOLUME),
  LEAD('t', "make it the leader", Ref.Kind.MANAGER),
  BOOTSTRAP('b', "make a swarm of your hosts ...", Ref.Kind.SWARM),
  ADD_WORKERS('h', "add hosts as workers ...", Ref.Kind.SWARM),
  ADD_MANAGERS('g', "add hosts as managers ...", Ref.Kind.SWARM),
  DEPLOY_HERE('e', "deploy this directory's project", Ref.Kind.SWARM),
  FIRST_PORT('l', "publish a port of a service ...", Ref.Kind.SWARM),
  FIRST_NAME('h', "publish a host name for a service ...", Ref.Kind.SWARM);

  private final char letter;
  private final String label;
  private final Ref.Kind kind;

  Verb(char letter, String label, Ref.Kind kind) {
    this.letter = letter;
    this.label = label;
    this.kind = kind;
  }

  /// The key that chooses it, inside the menu only.
  public char letter() {
    return letter;
  }

  public String label() {
    return label;
  }

  /// Whether it needs no row.
  public boolean isForSwarm() {
    return kind == Ref.Kind.SWARM;
  }

  /// The verbs that add rows to the list with the focus, and so are offered whatever its cursor is
  /// on.
  public static List<Verb> adding(DashModel model) {
    var here = model.here();
    if (model.swarm().objects().isEmpty()) {
      return model.swarm().connection() instanceof DaemonConnection.Lost
          ? List.of(BOOTSTRAP)
          : List.of();
    }
    var hosts = List.of(ADD_WORKERS, ADD_MANAGERS);
    var apps =
        model.swarm().objects().services().isEmpty()
            ? List.of(DEPLOY_HERE, ADD_WORKERS, ADD_MANAGERS)
            : List.of(DEPLOY_HERE);
    return switch (here.view()) {
      case NODES, MAP, MANAGERS -> hosts;
      case OVERVIEW ->
          here.pane() == Pane.BRIEF_NODES ? hosts : here.pane() == Pane.APPS ? apps : List.of();
      case SERVICES, STACKS -> List.of(DEPLOY_HERE);
      case TASKS, VOLUMES ->
          Panes.chosen(model.sight(), here).isEmpty() ? List.of(DEPLOY_HERE) : List.of();
      case INGRESS, ROUTES ->
          Panes.chosen(model.sight(), here).isEmpty() ? List.of(FIRST_PORT, FIRST_NAME) : List.of();
      default -> List.of();
    };
  }

  /// The beginning of the command line after which the shell's completion fits the answer; empty if
  /// nothing completes it.
  ///
  /// @param target the name of the row
  Optional<String> completedAfter(String target) {
    return Optional.ofNullable(
        switch (this) {
          case MOVE_VOLUME -> "volume mv " + target + " ";
          case HOME_VOLUME -> "volume home " + target + " ";
          case BACK_UP_VOLUME -> "volume backup " + target + " ";
          case IMAGE -> "service update " + target + " --image ";
          case LABEL -> "node update " + target + " --label-add ";
          case WITHDRAW -> "service update " + target + " --publish-rm ";
          case FIRST_PORT, FIRST_NAME -> "service update ";
          case BOOTSTRAP, ADD_WORKERS, ADD_MANAGERS, REPLACE_HOST -> "bootstrap add ";
          case DIFF_STACK, DEPLOY_STACK -> "stack deploy -c ";
          default -> null;
        });
  }

  /// Those for things of a kind.
  public static List<Verb> of(Ref.Kind kind) {
    return Arrays.stream(values()).filter(verb -> verb.kind == kind).toList();
  }

  /// What has to be typed first; empty: nothing.
  public String question() {
    return switch (this) {
      case SCALE -> "replicas";
      case IMAGE -> "image";
      case VARIABLE -> "NAME=value (not for secrets)";
      case RUN_ONCE -> "command";
      case HOME_VOLUME -> "node with the right copy";
      case MOVE_VOLUME -> "node (empty: skep chooses)";
      case LABEL -> "label key=value";
      case BOOTSTRAP, ADD_WORKERS, ADD_MANAGERS -> "hosts, as USER@HOST ...";
      case REPLACE_HOST -> "the new host, as USER@HOST";
      case PUBLISH_PORT -> "published port and the container's, such as 8080:80";
      case PUBLISH_NAME -> "name and container port, such as example.com:80/https, or /http";
      case FIRST_PORT -> "service and ports, such as web 8080:80";
      case FIRST_NAME -> "service and name, such as web example.com:80/https";
      case WITHDRAW -> "the container's port, or a host name";
      case FORWARD -> "the container's port, or LOCAL:PORT";
      case BACK_UP_VOLUME -> "tar file to write (empty: to its repository)";
      case DIFF_STACK, DEPLOY_STACK -> "compose files";
      default -> "";
    };
  }

  /// What is wrong with the answer; empty: nothing.
  public String complaint(String typed) {
    return switch (this) {
      case SCALE -> typed.matches("\\d{1,6}") ? "" : "a number, please";
      case IMAGE -> typed.matches("\\S+") ? "" : "type an image";
      case HOME_VOLUME -> typed.matches("\\w[\\w.-]*") ? "" : "type the name of a node";
      case MOVE_VOLUME -> typed.matches("(\\w[\\w.-]*)?") ? "" : "type the name of a node";
      case VARIABLE -> typed.matches("[^\\s=]+=.*") ? "" : "type NAME=value";
      case BOOTSTRAP, ADD_WORKERS, ADD_MANAGERS ->
          typed.matches("[^\\s-]\\S*( +[^\\s-]\\S*)*") ? "" : "type USER@HOST for each host";
      case REPLACE_HOST -> typed.matches("[^\\s-]\\S*") ? "" : "type one USER@HOST";
      case PUBLISH_PORT, PUBLISH_NAME, WITHDRAW -> typed.matches("\\S+") ? "" : "type one word";
      case FIRST_PORT, FIRST_NAME ->
          typed.matches("\\w\\S* +\\S+") ? "" : "type a service, a space, and what to publish";
      case FORWARD -> typed.matches("(\\d{1,5}:)?\\d{1,5}") ? "" : "type a port";
      case BACK_UP_VOLUME -> typed.startsWith("-") ? "type the name of a file" : "";
      case RUN_ONCE -> typed.isEmpty() ? "type a command" : "";
      case LABEL -> typed.matches("[^\\s=]+=\\S*") ? "" : "type key=value";
      case DIFF_STACK, DEPLOY_STACK -> typed.isEmpty() ? "a file, please" : "";
      default -> "";
    };
  }
}
