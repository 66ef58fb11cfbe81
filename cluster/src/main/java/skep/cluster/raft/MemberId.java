package skep.cluster.raft;

import io.microraft.RaftEndpoint;

/// A manager's raft id as an endpoint of MicroRaft.
record MemberId(String id) implements RaftEndpoint {
  @Override
  public Object getId() {
    return id;
  }

  @Override
  public String toString() {
    return id;
  }
}
