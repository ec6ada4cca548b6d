/** The port on which a service of a simulated machine listens, by its unit. */
export const portsByService: Readonly<Record<string, number>> = {
  'apt-cacher-ng.service': 3142,
  'grafana-server.service': 3000,
  'nginx.service': 80,
  // Not Debian's, but as its makers offer it.
  'node_exporter.service': 9100,
  'pihole-FTL.service': 53,
  'proxmox-backup-proxy.service': 8007,
  'smbd.service': 445,
  'ssh.service': 22,
  'unbound.service': 53,
};

export function listServicePorts({ services }: { readonly services: readonly string[] }): readonly number[] {
  return services.flatMap((name) => portsByService[name] ?? []);
}
