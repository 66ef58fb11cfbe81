package skep.shell.help;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.base.text.ClosestWord;
import skep.model.User.UserRole;
import skep.shell.command.CommandRoles;
import skep.shell.command.CommandTable;

/// Finds what an unknown command was meant to be. A word of another tool comes first, then a
/// spelling, then a verb of Swarm's nouns. Pure.
///
/// @param role is offered only the commands that it may run
public record CommandHints(CommandTable table, UserRole role) {
  /// skep's commands, then what flyctl, Heroku, Kamal or plain English call them. Heroku's `a:b` is
  /// read as `a b`, and the longest match wins.
  private static final String FOREIGN =
      """
      bootstrap apply, up | init, launch, setup, apps create
      bootstrap apply | server bootstrap
      up | deploy, redeploy, app boot, accessory boot, container release
      down | destroy, remove, apps destroy, app remove
      status | details, app details, apps info, checks, health, open, apps open
      releases | release, revisions, history, apps releases, app containers
      rollback | revert, undo, releases rollback
      exec | ssh, console, shell, app exec, accessory exec, ps exec, psql, pg psql
      run | run detached
      cp | sftp, ssh sftp, ps copy
      forward | proxy, ps forward
      logs | log, tail, app logs, accessory logs
      ps | machine, machines
      scale | ps scale
      restart | apps restart, ps restart, dyno restart, machine restart, accessory restart
      start | app start, accessory start
      stop | app stop, accessory stop, ps stop
      changes | audit
      dash | dashboard
      env ls | config get, secrets list
      env set | config set, secrets set, secret set
      env rm | config unset, secrets unset, env unset
      env import | secrets import, env push
      env, secret | secrets
      compose config | config show, config validate
      compose build | build
      stack ls | apps, ls, list
      certificate ls | cert, certs
      certificate add, route ls | certs add
      route ls | domain, domains, proxy details
      route logs | proxy logs
      maintenance on | maintenance on, app maintenance
      maintenance off | maintenance off, app live
      volume | volumes
      backup | backups, pg backups
      backup --setup --write | pg backups schedule
      volume restore | restore, pg backups restore
      volume snapshots | snapshots, volumes snapshots
      node ls | server, servers, hosts
      user | access, members
      swarm update --webhook | alerts, notifications, webhooks
      help guide | docs, guide
      """;

  private static final int LONGEST_PHRASE = 3;

  /// For each foreign phrase, the commands that do the same.
  public static SortedMap<String, List<String>> foreign() {
    var meanings = new TreeMap<String, List<String>>();
    for (var row : FOREIGN.lines().toList()) {
      var cells = row.split(" \\| ", -1);
      for (var phrase : cells[1].split(", ", -1)) {
        meanings.put(phrase, List.of(cells[0].split(", ", -1)));
      }
    }
    return meanings;
  }

  /// @param path one word, or a noun and a word, that the table does not have
  /// @param line all that was typed
  /// @return the commands to suggest, without `skep`
  public List<String> meant(List<String> path, List<String> line) {
    var known = translated(line);
    if (known.isPresent()) {
      return known.get().stream().filter(this::isOffered).toList();
    }
    // Without the role's limits, or a forbidden command would turn into a worse guess.
    var word = path.getLast();
    var guesses =
        path.size() == 2
            ? ClosestWord.of(word, verbs(path.getFirst())).map(verb -> path.getFirst() + " " + verb)
            : ClosestWord.of(word, table.firstWords()).or(() -> underNoun(word));
    return guesses.stream().filter(this::isOffered).toList();
  }

  private static Optional<List<String>> translated(List<String> line) {
    var words = new ArrayList<>(List.of(line.getFirst().split(":", -1)));
    words.addAll(line.subList(1, line.size()));
    var meanings = foreign();
    for (int length = Math.min(LONGEST_PHRASE, words.size()); length > 0; length--) {
      var meaning = meanings.get(String.join(" ", words.subList(0, length)));
      if (meaning != null) {
        return Optional.of(meaning);
      }
    }
    return Optional.empty();
  }

  private List<String> verbs(String noun) {
    return table.under(noun).stream().map(command -> command.path().getLast()).toList();
  }

  private Optional<String> underNoun(String verb) {
    return Stream.of("service", "node", "swarm")
        .filter(noun -> table.find(List.of(noun, verb)).isPresent())
        .map(noun -> noun + " " + verb)
        .findFirst();
  }

  /// @param line a command, perhaps with a flag, or a noun, which needs one command for the role
  private boolean isOffered(String line) {
    var path = Stream.of(line.split(" ", -1)).takeWhile(word -> !word.startsWith("-")).toList();
    if (path.getFirst().equals("help")) {
      return true;
    }
    var commands = table.find(path).map(List::of).orElseGet(() -> table.under(line));
    return commands.stream().anyMatch(command -> role.includes(CommandRoles.of(command)));
  }
}
