/** Prometheus exporters that Debian packages, and that are useful without settings. */

/** Their default ports on Debian 13, on all addresses. */
const defaultPorts = { node: 9100, process: 9256, blackbox: 9115 } as const;

export type ExporterName = keyof typeof defaultPorts;

export const exporterNames = Object.keys(defaultPorts) as readonly ExporterName[];

export function getDefaultExporterPort(kind: ExporterName): number {
  return defaultPorts[kind];
}

/** The name of its package, service, program and file below `/etc/default`. */
export function getExporterPackageName(kind: ExporterName): `prometheus-${ExporterName}-exporter` {
  return `prometheus-${kind}-exporter`;
}
