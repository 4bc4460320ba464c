/** Determines whether a setting's current value, rather than only its history, mentions the data subject. */

import type { StoredEvent } from '#consensus/event-log.ts';
import { SHARED_SETTINGS_STREAM, sharedSettingsDecider } from '#domain/admin/setup/shared-settings.ts';
import { parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import type { DataSubject } from '#domain/users/erasure/data-subject.ts';
import { someString } from '#domain/users/erasure/mentions.ts';
import { readConfigText } from '#node/platform/config/read-config-text.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { ReadModels } from '#projections/read-models.ts';
import type { LogPorts } from './log-ports.ts';

/** An edit is neither in the event log nor in the running settings until a restart. */
export function settingsFileMentions(settings: Settings, subject: DataSubject): boolean {
  const isMention = (text: string): boolean => subject.redactUnambiguousMentions(text) !== text;
  if (settings.file === undefined) return false;
  try {
    return isMention(readConfigText(settings.file).text);
  } catch {
    // The file has become unreadable since the start.
    return someString(settings, isMention);
  }
}

/** Returns true when in doubt, so that the stream is left unchanged. */
export async function settingStillMentions(
  { ledger, settings }: Pick<LogPorts, 'ledger' | 'settings'>,
  stream: string,
  subject: DataSubject,
): Promise<boolean> {
  const mentions = (value: unknown): boolean => someString(value, (text) => subject.isMentionedIn(text));
  // The events of these two also hold the previous values. A shared value may apply only to other gateways.
  if (stream.startsWith('settings/')) return mentions(settings);
  if (stream === SHARED_SETTINGS_STREAM)
    return mentions(foldStream(sharedSettingsDecider, await ledger.readStream(stream)).values);
  if (mentions(stream)) return true;
  return streamStateMentions(await ledger.readStream(stream), mentions);
}

/** Whether the state that a stream's events lead to has a mention. */
function streamStateMentions(events: Iterable<StoredEvent>, mentions: (value: unknown) => boolean): boolean {
  const models = new ReadModels();
  const latestMentionsByKind = new Map<StoredEvent['kind'], boolean>();
  let isProjected = false;
  for (const event of events) {
    const payload = parseCanonicalJson(event.payload) as object;
    const isMentioned = mentions(payload);
    // A CA certificate is signed, so its subject cannot be edited.
    if (isMentioned && 'der' in payload) return true;
    latestMentionsByKind.set(event.kind, isMentioned);
    models.applyProvisional({ ...event, reason: '' });
    isProjected ||= isMentioned && mentions(models.saveRows());
  }
  // The streams that no projection folds record their whole value each time.
  return isProjected ? mentions(models.saveRows()) : [...latestMentionsByKind.values()].includes(true);
}
