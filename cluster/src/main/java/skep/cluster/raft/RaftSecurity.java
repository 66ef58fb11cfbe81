package skep.cluster.raft;

import javax.net.ssl.SSLContext;
import skep.protocol.model.Epoch;

/// How peers are authenticated, and what they may do.
///
/// @param tls for both directions, TLS 1.3 only. Its trust manager must refuse certificates that
///   are not a manager's. Its key and trust managers may be replaced at run time, and then take
///   effect in new connections
/// @param epoch of this manager's log
public record RaftSecurity(SSLContext tls, RaftAccess access, Epoch epoch) {}
