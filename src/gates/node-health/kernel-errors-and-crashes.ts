/** Judges which kernel a node runs, what that has logged since the baseline, and its crashes. */
import { describeBootFindings, judgeBootFindings } from '../../model/kernels/boot-history.ts';
import { formatNewKernelErrors, listNewKernelErrors } from '../../model/kernels/kernel-messages.ts';
import type { NodeReadings } from '../../model/cluster/node-health.ts';
import { compareReading, isVerified, warnIf, type Difference, type NodeHealthQuestion } from './comparison.ts';
import { classifyKernelMessage, isKernelFault, listIscsiOutageErrors } from '../../model/kernels/kernel-faults.ts';

export function compareRunningKernel({ observed: { fallback } }: NodeHealthQuestion): readonly Difference[] {
  if (fallback === undefined) return [];
  return compareReading('running-kernel', fallback, (failure) => (failure === undefined ? [] : [{ headline: failure.detail }]));
}

export function compareKernelLog(question: NodeHealthQuestion, { kernelErrors: log }: NodeReadings): readonly Difference[] {
  const { node, moment, baseline, config, mayHaveRebooted, acceptedKernelErrors = [], unchangedNodes = [] } = question;
  const { kernelErrors: known } = baseline;
  const isOnlyWarning = config.kernel_errors === 'warn';
  // Without a reboot the kernel is the old one, so what it logs after the node's turn says nothing about the update.
  if (known === undefined || (isVerified(question) && (!mayHaveRebooted || (isOnlyWarning && !log.known)))) return [];
  const describe = (kernelErrors: readonly string[], more: Pick<Difference, 'weight' | 'key'>) =>
    kernelErrors.length === 0 ? [] : [{ headline: formatNewKernelErrors(node, kernelErrors), kernelErrors, ...more }];
  return compareReading('kernel-log', log, (current) => {
    const lines = [...(question.observed.boots?.faults ?? []), ...current];
    const errors = listNewKernelErrors(known, lines).filter((line) => classifyKernelMessage(line) !== 'external');
    const open = listNewKernelErrors(acceptedKernelErrors, errors);
    const accepted = errors.filter((line) => !open.includes(line));
    // The name of a disk does not show that it is remote, but the same outage on a node without the update does.
    const isSharedOutage = unchangedNodes.some(({ kernelErrors = [] }) => listIscsiOutageErrors(kernelErrors).length > 0);
    const excused = isSharedOutage ? listIscsiOutageErrors(listNewKernelErrors(known, lines)) : [];
    const faults = isOnlyWarning ? [] : open.filter((line) => isKernelFault(line) && !excused.includes(line));
    // After manual maintenance, new errors are accepted by id, together with all other differences.
    const key = moment === 'undrain' ? ({ key: { kind: 'kernel-errors', names: faults } } as const) : {};
    // Beside a fault, the other lines are mostly its register dump.
    return [
      ...(faults.length > 0 ? describe(faults, key) : describe(open, { weight: 'warning' })),
      ...describe(accepted, { weight: 'accepted' }),
    ];
  });
}

/** A single crash may be a power cut. Only the run that has just booted the kernel stops for it, before it boots the kernel elsewhere. */
export function compareBoots({ moment, observed: { boots }, isRunEnding = false }: NodeHealthQuestion): readonly Difference[] {
  if (boots === undefined) return [];
  const crashes = judgeBootFindings(boots);
  if (crashes === 'none') return [];
  return [
    { area: 'boot', headline: describeBootFindings(boots), ...warnIf((moment === 'later-run' || isRunEnding) && crashes !== 'repeated') },
  ];
}
