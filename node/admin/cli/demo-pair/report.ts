/** Formats the demo pair's counts, and decides whether the run succeeded. */
import { plural } from '../core/output.ts';
import type { Counts } from './tally.ts';

export const formatCounts = ({ accepted, delivered, waiting, duplicates }: Counts): string =>
  `accepted ${accepted}   delivered ${delivered}   waiting ${waiting}   duplicates ${duplicates}`;

/** Describes the delivery of the messages queued on `owner` when it went down. `deliveries` is by gateway. */
export function describeRecovery(
  owner: string,
  deliveries: ReadonlyMap<string, number>,
  seconds: number,
): string {
  const total = [...deliveries.values()].reduce((sum, count) => sum + count, 0);
  const messages = plural(total, 'message');
  const [first] = deliveries.keys();
  if (deliveries.size > 1) {
    const shares = [...deliveries].map(([gateway, count]) => `${count} by ${gateway}`).join(', ');
    return `The ${messages} from ${owner} arrived after ${seconds} s: ${shares}.`;
  }
  return first === owner
    ? `${owner} delivered its ${messages} itself, after ${seconds} s.`
    : `Takeover: ${first} delivered the ${messages} from ${owner}, after ${seconds} s.`;
}

/** Duplicates are not a failure, because SMTP cannot rule them out. */
export function findFailures({ accepted, waiting, unencrypted, rejected }: Counts): string[] {
  const failures: string[] = [];
  if (accepted === 0) failures.push('No message was accepted.');
  if (waiting > 0)
    failures.push(`Not delivered when the demo ended: ${plural(waiting, 'accepted message')}.`);
  if (unencrypted > 0) failures.push(`Delivered without encryption: ${plural(unencrypted, 'message')}.`);
  if (rejected > 0) failures.push(`Rejected by a gateway: ${plural(rejected, 'message')}.`);
  return failures;
}

export function summarise(counts: Counts): string[] {
  const failures = findFailures(counts);
  const lines = [`Summary: ${formatCounts(counts)}`, ...failures];
  if (failures.length === 0) lines.push('Every accepted message was delivered, encrypted.');
  if (counts.duplicates > 0)
    lines.push(
      'A message can arrive twice, with the same Message-ID, if a gateway fails while transferring it.',
    );
  return lines;
}
