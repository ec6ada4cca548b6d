/** Describes the JSON of applications. */
import { applicationBlockerKinds, applicationKinds, type Application, type Availability } from '../../model/applications/application.ts';
import { boolean, internalField, named, number, object, oneOf, optional, text } from './json-type.ts';

const availability = object<Availability>({
  state: [oneOf('current', 'outdated', 'unknown'), 'Whether a newer version is available.'],
  version: [optional(text), 'That version. An image is named by its tag and the start of its digest.'],
  firstSeenAtMs: [optional(number), 'When that version was first seen.'],
  why: [optional(text), 'Why it is unknown.', { as: 'reason' }],
  failingSinceMs: [optional(number), 'Since when the check has failed, if a server is the cause.'],
  waitingSinceMs: internalField,
  lastSeen: internalField,
});

const blocker = object<NonNullable<Application['blocker']>>({
  kind: [oneOf(...applicationBlockerKinds), 'What keeps it from being updated.'],
  reason: [text, "The cause, in the updater's own words if it has refused or failed."],
});

const change = object<NonNullable<Application['lastUpdate']>>({
  atMs: [number, "When the machine's update ended."],
  from: [optional(text), 'The version before.'],
  to: [optional(text), 'The version afterwards.'],
});

export const application = named(
  'Application',
  'An application in a guest or another machine.',
  object<Application>({
    kind: [oneOf(...applicationKinds), '`command` stands for whatever the `update` setting updates.'],
    name: [text, 'The name of its script or its Compose project.'],
    isManaged: [boolean, 'False if it is only reported.'],
    installed: [optional(text), 'The installed version. It is missing if it is unknown.'],
    available: [availability, 'What the last check has found.'],
    checkedAtMs: [number, 'When that was.'],
    blocker: [optional(blocker), 'Why it is not updated.'],
    lastUpdate: [optional(change), 'The last update by proxroll that changed something.'],
  }),
);
