/** All alarms of a gateway as they are told: each with its sentence, the page where it is mended, and whose it is. Pure. */

import type { ToldAlarm } from '#node/admin/server/api/alarm-source.ts';
import { SENTENCES } from './alarm-sentences.ts';
import { type Alarm, type AlarmCode, alarmsOf } from './alarms.ts';
import type { GatewayStatus } from './status-types.ts';

type Place = Pick<ToldAlarm, 'page' | 'of'>;

const own = (page: string): Place => ({ page, of: 'gateway' });
/** Every gateway sees the same. */
const shared = (page: string): Place => ({ page, of: 'cluster' });

const PLACES: Readonly<Record<AlarmCode, Place>> = {
  'process-down': own('/'),
  'process-starting': own('/'),
  'hsm-not-ready': own('/'),
  'setting-ignored': own('/'),
  'log-unreachable': own('/'),
  'log-damaged': own('/log'),
  'log-not-writable': own('/cluster'),
  'log-notice': own('/cluster'),
  'gateway-gone': shared('/cluster'),
  'witness-gone': shared('/cluster'),
  'one-copy': own('/cluster'),
  'no-second-copy': own('/cluster'),
  'pair-apart': own('/cluster'),
  'no-majority': own('/cluster'),
  'cut-off': own('/cluster'),
  superseded: own('/cluster'),
  'engine-large': own('/cluster'),
  'engine-down': own('/cluster'),
  'gateway-twice': shared('/cluster'),
  'spool-nearly-full': own('/'),
  'mails-damaged': own('/mails/held'),
  'mails-held': own('/mails/held'),
  'keys-undecided': shared('/certificates'),
  'cloud-not-proven': own('/mail-flow/cloud'),
  'authority-list-ending': shared('/certificates/authorities'),
  'authority-list-incomplete': shared('/certificates/authorities'),
  'authority-ending': shared('/certificates/authorities'),
  'directory-waiting': shared('/people'),
  'directory-halted': shared('/people'),
  'directory-ends-rule': shared('/people'),
  'directory-silent': shared('/people'),
  'directory-unwritten': shared('/people'),
  'directory-stale': shared('/people'),
  'approvals-waiting': shared('/approvals'),
  'certificate-ending': own('/certificates/ending'), // Among them are the files of this machine.
  'seats-nearly-taken': shared('/people'),
  'seats-exceeded': shared('/people'),
  'queue-stuck': own('/mail-flow/queue'),
  'mails-waiting': own('/mails/held'),
  'facts-waiting': own('/cluster'),
  'mails-uncopied': own('/cluster'),
  'spool-returning': own('/cluster'),
  'gateway-leaving': own('/cluster'),
  'possible-doubles': own('/cluster'),
  'webmail-away': own('/webmail'),
  'webmail-strange': own('/webmail'),
  'webmail-damaged': own('/webmail'),
  'webmail-full': own('/webmail'),
  'webmail-behind': own('/webmail'),
  'webmail-certificate': own('/webmail'),
  'webmail-answers': own('/webmail'),
};

/** The certificate of a TLS server is named by its setting, and is replaced on a page of its own. */
const placeOf = ({ code, facts }: Alarm): Place =>
  code === 'certificate-ending' && String(facts.what).endsWith('.tlsCertificate')
    ? own('/system/certificates')
    : PLACES[code];

/** Worst first. */
export function toldAlarms(status: GatewayStatus, nowMs: number): ToldAlarm[] {
  const told = alarmsOf(status, nowMs).map(
    (alarm): ToldAlarm => ({ ...alarm, sentence: SENTENCES[alarm.code](alarm.facts), ...placeOf(alarm) }),
  );
  return [...told, ...status.topicAlarms].sort(
    (a, b) => Number(a.severity === 'amber') - Number(b.severity === 'amber'),
  );
}
