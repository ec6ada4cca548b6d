/** The product itself as the agent of a rehearsal, saying what its service says. */
import { configSchema } from '../../src/config/schema.ts';
import { blocks } from '../../src/model/finding.ts';
import { holdLine } from '../../src/model/hold.ts';
import { findingLines } from '../../src/report/findings.ts';
import { formatWait } from '../../src/report/last-start.ts';
import { transcriptLine } from '../../src/report/transcript.ts';
import { startOrResume } from '../../src/run/start.ts';
import type { EventListener } from '../../src/run/context.ts';
import { simulatedLogins } from '../../sim/controllers.ts';
import { prepareTrigger } from '../../sim/run-trigger.ts';
import { endingOf, showBug } from '../../sim/simulated-run.ts';
import { rehearsedOutward } from './rehearsed-outward.ts';
import type { AgentMain } from '../../sim/run-scenario.ts';
import { stages } from '../../src/stages/index.ts';

export const proxroll: AgentMain = async (ports, life) => {
  const config = configSchema.parse(life.config);
  const { site, outward } = await rehearsedOutward(
    { ports, config, logins: simulatedLogins(config), version: '0.1.0', stages, onBug: showBug },
    life,
  );
  const onEvent: EventListener = (entry, state) => {
    life.onEvent(entry.event, transcriptLine(entry.event, state).text);
    outward.event(entry, state);
  };
  const trigger = await prepareTrigger(site, life, life.say);
  const outcome = await startOrResume(site, {
    only: life.only,
    trigger,
    onWait: (findings, remainingMs) => life.say(formatWait(findings, remainingMs)),
    stop: life.stop,
    onEvent,
    onLook: (snapshot) => outward.seen(snapshot),
    onFindings: (findings, snapshot) => {
      outward.seen(snapshot);
      for (const { text } of findingLines(findings.filter(({ severity }) => severity !== 'info'))) life.say(text);
    },
  });
  outward.ended(outcome);
  await outward.settled(life.stop.aborted);
  if (outcome.kind === 'busy') life.say(`nothing was started: ${outcome.holder} holds the cluster`);
  if (outcome.kind === 'blocked') life.say(`nothing was started: ${outcome.findings.filter(blocks).length} findings against it`);
  if (outcome.kind === 'held') life.say(holdLine(outcome.hold));
  return endingOf(outcome);
};
