import { everyClient } from './every-client.ts';

const onlyElsewhere =
  /^(stages\/(machines\/|os-patching\/package-managers\/|os-patching\/clients\/(update-counts|openrc|startup|detached-job)\.ts)|clients\/linux\/(file-shares|openrc-services|supervisor)\.ts)/;

/** These exports are only used on other distributions and on machines outside the cluster, never on a Proxmox VE node. */
export const ofOtherSystems: ReadonlySet<string> = new Set(
  everyClient.filter(({ path }) => onlyElsewhere.test(path)).flatMap(({ exported }) => Object.keys(exported)),
);
