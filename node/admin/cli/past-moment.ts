/** `--at`: a command that shows log state shows it as it was at a past moment. */
import { type Moment, MomentError, momentText, readMoment } from '#node/admin/audit/moment.ts';
import type { PastMoment, Pending } from '#node/admin/features/audit/log/past-types.ts';
import type { AdminClient } from './admin-client.ts';
import { timeText, UsageError } from './command.ts';
import { writtenTime } from './written-time.ts';

/** They do nothing but ask procedures that answer for the past. Others read files or sockets of today, and would pose as the past. */
export const COMMANDS_AT: ReadonlySet<string> = new Set([
  ...['alarms channels', 'approvals', 'audit', 'audit history', 'audit stamps'],
  ...['authorities', 'authorities connections', 'authorities requests', 'backup'],
  ...['certs', 'certs conflicts', 'certs ending', 'certs export', 'certs export-many', 'certs owner-notices'],
  ...['certs show', 'cloud', 'devices', 'directories', 'dkim', 'domains', 'domains keys'],
  ...['door', 'door explain', 'door limits', 'hsm keys', 'key-servers', 'keys', 'notices'],
  ...['operators', 'operators sessions', 'organisations'],
  ...['pdf', 'pdf history', 'pdf policy', 'pdf statistics', 'pdf templates'],
  ...['people', 'people deputies', 'people erasures', 'people lists', 'people seats', 'people show'],
  ...['policy', 'policy names', 'profiles', 'reissue', 'reissue count', 'roles'],
  ...['sign-in', 'timestamps', 'tokens', 'tokens scopes'],
  ...['webmail accounts', 'webmail history', 'webmail policy', 'webmail servers'],
]);

/** A position, or a time; UTC where no zone is said, as everywhere in the answers. */
export function momentOf(text: string): Moment {
  const atMs = writtenTime(text);
  try {
    return atMs === null ? readMoment(text) : { atMs };
  } catch (error) {
    if (!(error instanceof MomentError)) throw error;
    throw new UsageError(`${text} is neither a position nor a time such as 2026-11-23T20:00:00Z`);
  }
}

/** Waits until the gateway has read its log that far. What it says goes to the standard error, so `--json` stays JSON. */
export async function reachMoment(admin: AdminClient, moment: Moment): Promise<PastMoment> {
  for (;;) {
    const found = await admin.query<Pending<PastMoment>>('audit.moment', { at: momentText(moment) });
    if (found.state === 'ready') {
      console.error(`As it was at ${timeText(found.atMs)} UTC, position ${found.position} of the log:`);
      return found;
    }
    if (found.total > 0) console.error(`reading the log: ${found.done} of at most ${found.total} events`);
  }
}
