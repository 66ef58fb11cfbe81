package skep.bootstrap.inventory;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import skep.base.text.YamlText;
import skep.text.Value;

/// Writes an inventory as a file. It uses the key `cluster`, because earlier versions refuse
/// `swarm`, and scripts edit the output of `bootstrap init`.
public final class InventoryText {
  private InventoryText() {}

  public static String of(Inventory inventory) {
    var docker = inventory.docker();
    var pool = inventory.network().pool();
    return YamlText.compact(
        Value.noFields()
            .with("apiVersion", "skep/v1")
            .with("cluster", inventory.cluster())
            .with("ssh", login(inventory.login()).with("hostKeys", word(inventory.hostKeys())))
            .with("sudo", word(inventory.sudo()))
            .with("docker.install", docker.isInstalled() ? "if-missing" : "never")
            .with("docker.version", ">=" + docker.minMajor())
            .withFilled("network.cidr", Value.of(inventory.network().cidr()))
            .withFilled("network.defaultAddrPool", Value.ofTexts(pool.ranges()))
            .withFilled("network.defaultAddrPoolMaskLength", Value.of(pool.maskLength()))
            .with("raft.port", inventory.network().raftPort())
            .with("hosts", Value.list(inventory.hosts(), InventoryText::host)));
  }

  private static Value host(HostEntry host) {
    Map<String, Value> fields = new LinkedHashMap<>();
    fields.put("name", Value.of(host.name()));
    fields.put("address", Value.of(host.address()));
    fields.put("role", Value.of(word(host.role())));
    fields.putAll(login(host.login()).fields());
    Map<String, Value> labels = new LinkedHashMap<>();
    host.labels().forEach((name, label) -> labels.put(name, Value.of(label)));
    return new Value.Fields(fields)
        .withFilled("private", Value.of(host.advertise()))
        .withFilled("hostKey", Value.of(host.hostKey()))
        .withFilled("labels", new Value.Fields(labels));
  }

  private static Value login(HostEntry.Login login) {
    return Value.noFields()
        .withFilled("user", Value.of(login.user()))
        .withFilled("port", Value.of(login.port()))
        .withFilled("identity", Value.of(login.identity()))
        .withFilled("jump", Value.of(login.jump()));
  }

  private static String word(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
