export { dnfArchiveSizeQuery, dnfUpgradeArgv, dnfUpgradeSimulationQuery } from '../package-managers/dnf/clients/dnf.ts';
