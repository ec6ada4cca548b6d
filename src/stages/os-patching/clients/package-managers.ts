export { apkUpgradeArgv, apkUpgradeSimulationQuery } from '../package-managers/apk/clients/apk.ts';
