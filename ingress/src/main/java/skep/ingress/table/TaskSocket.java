package skep.ingress.table;

/// A port at one address of a task's container.
///
/// @param ip numeric
/// @param protocol tcp or udp
public record TaskSocket(String ip, String protocol, int port) {}
