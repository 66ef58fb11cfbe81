package skep.tui.model;

import java.util.Arrays;
import java.util.List;
import skep.tui.lists.Ref;

/// Verbs of the actions menu.
public enum Verb {
  DRAIN('d', "drain: its tasks move elsewhere", Ref.Kind.NODE),
  DRAIN_WITHOUT_DATA('s', "drain, and stop the services of its volumes", Ref.Kind.NODE),
  PAUSE('p', "pause: no new tasks", Ref.Kind.NODE),
  ACTIVATE('a', "activate: tasks again", Ref.Kind.NODE),
  PROMOTE('m', "promote to manager", Ref.Kind.NODE),
  DEMOTE('w', "demote to worker", Ref.Kind.NODE),
  LABEL('l', "add a label ...", Ref.Kind.NODE),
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
  PROMOTE_VOLUME('s', "continue from its standby copy", Ref.Kind.VOLUME),
  HOME_VOLUME('h', "choose its home ...", Ref.Kind.VOLUME),
  PRUNE_VOLUME('p', "delete the copies set aside", Ref.Kind.VOLUME),
  REMOVE_VOLUME('r', "delete with its data", Ref.Kind.VOLUME),
  LEAD('t', "make it the leader", Ref.Kind.MANAGER);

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
      case RUN_ONCE -> typed.isEmpty() ? "type a command" : "";
      case LABEL -> typed.matches("[^\\s=]+=\\S*") ? "" : "type key=value";
      case DIFF_STACK, DEPLOY_STACK -> typed.isEmpty() ? "a file, please" : "";
      default -> "";
    };
  }
}
