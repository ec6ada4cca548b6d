/** The Prometheus exporters that Debian packages and that are useful without configuration. */

/** On Debian 13 the exporters listen on these ports by default, on all addresses. */
const defaultPorts = { node: 9100, process: 9256, blackbox: 9115 } as const;

export type ExporterName = keyof typeof defaultPorts;

export const exporterNames = Object.keys(defaultPorts) as readonly ExporterName[];

export function getDefaultExporterPort(kind: ExporterName): number {
  return defaultPorts[kind];
}

/** Debian uses this one name for the package, the service, the binary and the file in `/etc/default`. */
export function getExporterPackageName(kind: ExporterName): `prometheus-${ExporterName}-exporter` {
  return `prometheus-${kind}-exporter`;
}
