/** Decides which services and containers proxroll starts again after a restart, because they ran before it and nothing else would. */
import { isSupervisedProgram } from './supervised-programs.ts';
import { findWorkload, isRunning, type Workload } from './workload.ts';

/** Kubernetes, Nomad, Home Assistant's Supervisor, CI runners, BuildKit and `docker compose run` make these containers as they need them. */
const orchestratedPattern =
  /^(k8s_|hassio_|addon_|buildx_buildkit_|runner-.*-concurrent-|(GITEA|FORGEJO)-ACTIONS-)|[-_]run[-_][0-9a-f]{12}$|-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/** What a cluster manager has moved to another machine during the restart must not start here too. */
const managerPatterns: Readonly<Record<Workload['kind'], RegExp>> = {
  service: /^(pacemaker|keepalived|ucarp|ctdb)\b/,
  container: /^(pacemaker|nomad|hassio_supervisor)\b/,
};

/** Something that had run for less time may be a job. */
const maxJobAgeMs = 24 * 60 * 60_000;

export function isStartedByOrchestrator(container: string): boolean {
  return orchestratedPattern.test(container);
}

export function isOpenrcService({ kind, name }: Workload): boolean {
  return kind === 'service' && !name.includes('.service') && !isSupervisedProgram(name);
}

/** With OpenRC and Podman, only the restart shows whether something else starts a workload that is not set to start at boot. */
export function listStartedByHand(all: readonly Workload[]): readonly Workload[] {
  const isManaged = ({ kind }: Workload): boolean => all.some((other) => isRunning(other) && managerPatterns[kind].test(other.name));
  return all.filter((one) => {
    const isManual = one.startMode === 'manual' || (one.startMode === 'on-demand' && (one.engine === 'podman' || isOpenrcService(one)));
    // A script of the first boot also stays active and disables itself, but has nothing to stop.
    const isUp = isRunning(one) || (one.state === 'completed' && one.hasStopCommand === true);
    return isManual && isUp && one.trigger === undefined && !isStartedByOrchestrator(one.name) && !isManaged(one);
  });
}

/** Lists what has not run since it was stopped, in the order in which it was once started. A container that is gone cannot be started. */
export function listDueStarts(startedByHand: readonly Workload[], current: readonly Workload[]): readonly Workload[] {
  return startedByHand
    .filter((before) => {
      const now = findWorkload(current, before);
      return now?.state === 'stopped' && !hasFinishedAgain(before, now);
    })
    .sort((a, b) => (a.startedAtMs ?? 0) - (b.startedAtMs ?? 0));
}

export interface StartRound {
  readonly started: readonly Workload[];
  readonly elapsedMs: number;
}

const minRoundMs = 15_000;
const maxRoundMs = 2 * 60_000;

/**
 * A container may need another that was down when it started, even if it starts at boot. So whatever is still down gets another start, as
 * long as the last round has brought something up.
 *
 * @param before - What ran before the restart.
 */
export function listRepeatedStarts(
  before: readonly Workload[],
  current: readonly Workload[],
  { started, elapsedMs }: StartRound,
): readonly Workload[] | 'wait' {
  const up = started.flatMap((one) => findWorkload(current, one) ?? []).filter((now) => isRunning(now) || now.state === 'completed');
  const containers = before.filter((one) => one.kind === 'container' && isRunning(one) && one.trigger === undefined);
  const byHand = listStartedByHand(before);
  const down =
    up.length === 0
      ? []
      : listDueStarts(
          containers.filter((one) => one.startMode === 'boot' || byHand.includes(one)),
          current,
        );
  const waitMs = up.some(({ isWarmingUp }) => isWarmingUp === true) ? maxRoundMs : minRoundMs;
  return down.length > 0 && elapsedMs < waitMs ? 'wait' : down;
}

export function hasStayedDown(before: Workload, now: Workload | undefined): boolean {
  return now !== undefined && (now.state === 'failed' || (now.state === 'stopped' && !hasFinishedAgain(before, now)));
}

/** A job that a restart has interrupted ends by itself after its second start. */
function hasFinishedAgain({ ageMs = Infinity, startedAtMs }: Workload, now: Workload): boolean {
  return ageMs < maxJobAgeMs && now.hasExitedCleanly === true && (now.startedAtMs ?? startedAtMs) !== startedAtMs;
}
