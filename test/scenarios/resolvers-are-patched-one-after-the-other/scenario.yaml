intent: Of two name servers one must always answer, and they must be patched before the others, whose packages come through a guest as well; a check of one's own must hold again
world: three-nodes
due: []
nodes:
  pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\nnameserver 10.98.0.111\n" } }
guests:
  104:
    name: grafana
    on: pve2
    config: { agent: '1' }
    inside:
      pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }]
      services: [grafana-server.service]
      files: { /etc/apt/apt.conf.d/proxy: "Acquire::http::Proxy \"http://10.98.0.112:3142\";\n" }
  110:
    kind: lxc
    name: dns1
    on: pve1
    inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [pihole-FTL.service] }
  111:
    kind: lxc
    name: dns2
    on: pve2
    inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [unbound.service] }
  112:
    kind: lxc
    name: cache
    on: pve3
    inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [apt-cacher-ng.service] }
config:
  guests:
    patch:
      104: { name: grafana, checks: ['http://:3000/api/health', 'tcp://:22', 'dns://10.98.0.110/grafana.example.org', 'http://:8080/'], snapshot: false }
      110: { name: dns1, snapshot: false }
      111: { name: dns2, snapshot: false }
      112: { name: cache, snapshot: false }
expect:
  run: finished
