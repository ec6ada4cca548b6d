/** The port on which each simulated service listens, by unit name. */
export const portsByService: Readonly<Record<string, number>> = {
  'apt-cacher-ng.service': 3142,
  'grafana-server.service': 3000,
  'home-assistant.service': 8123,
  'nfs-server.service': 2049,
  'nginx.service': 80,
  // This is the upstream exporter, not the one packaged by Debian.
  'node_exporter.service': 9100,
  'pihole-FTL.service': 53,
  'proxmox-backup-proxy.service': 8007,
  'smbd.service': 445,
  'ssh.service': 22,
  'unbound.service': 53,
  'web-application.service': 8000,
};

export function listServicePorts({ services }: { readonly services: readonly string[] }): readonly number[] {
  return services.flatMap((name) => portsByService[name] ?? []);
}
