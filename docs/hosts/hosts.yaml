# An inventory for `skep bootstrap apply -f hosts.yaml`. Only `hosts` is needed; `skep bootstrap schema` prints the
# JSON Schema with all keys. ${VARIABLE} and ${VARIABLE:-default} are replaced.
apiVersion: skep/v1
swarm: prod                                     # names the swarm's context
ssh: {user: ops, port: 22, identity: ~/.ssh/id_ed25519, jump: bastion.example.com, hostKeys: accept-new}
sudo: ask                                       # none, passwordless, ask
docker: {install: if-missing, version: ">=24"}
network:
  cidr: 10.77.0.0/16                            # nodes dial each other in this network
  defaultAddrPool: 10.20.0.0/16                 # subnets of a new swarm's networks
raft: {port: 7800}
hosts:
  - {name: m1, address: 192.0.2.11, role: manager}
  - {name: m2, address: 192.0.2.12, role: manager, private: 10.77.0.12}
  - {name: m3, address: "${THIRD:-192.0.2.13}", role: manager}
  - name: n4
    address: n4.example.com
    role: worker
    labels: {disk: ssd}
    hostKey: SHA256:uNiVztksCsDhcc0u9e8BrwJXVDbUoB4RXFJNUGPV5Zo
