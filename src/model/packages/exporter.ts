/** Lists the Prometheus exporters that are available as Debian packages and are useful without any configuration. */

/** On Debian 13 the exporters listen on these ports by default, on all addresses. */
const defaultPorts = { node: 9100, process: 9256, blackbox: 9115 } as const;

export type ExporterName = keyof typeof defaultPorts;

export const exporterNames = Object.keys(defaultPorts) as readonly ExporterName[];

export function getDefaultExporterPort(kind: ExporterName): number {
  return defaultPorts[kind];
}

/** Returns the exporter's Debian package name. Its service, its binary and its file in `/etc/default` have the same name. */
export function getExporterPackageName(kind: ExporterName): `prometheus-${ExporterName}-exporter` {
  return `prometheus-${kind}-exporter`;
}
