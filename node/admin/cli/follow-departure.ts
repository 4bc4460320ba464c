/**
 * Says on the error channel how far a gateway is that shall leave or be emptied, until it has, or does not.
 *
 * The cluster brings it about by itself (node/cluster/membership/member/own-departure.ts): whoever ends this changes nothing.
 */
import { setTimeout as wait } from 'node:timers/promises';
import type { ClusterStatus, DepartureRow } from '#node/admin/features/system/cluster/cluster-types.ts';
import type { DrainState } from '#node/cluster/shadow/drain-protocol.ts';
import { retryFor } from '#node/platform/ipc/retry.ts';
import { type AdminClient, CommandFailed } from './admin-client.ts';

const POLL_MS = 1000;
const PATIENCE_MS = 30_000; // The ledger opens its log anew when the voters change, and when it was removed.

interface Followed {
  readonly node: string;
  readonly name: string;
}

/** One line of `sealgate cluster`. */
export function departureText({ name, aim, givenUp, reason }: DepartureRow): string {
  if (givenUp !== '') return `!  ${name} accepts mail and stays: ${givenUp}`;
  const what = aim === 'out' ? 'is taken out of the cluster' : 'is kept without mails';
  return `   ${name} ${what} (${reason}); ${wayBack(name)}`;
}

const wayBack = (name: string): string =>
  `to call it off: sealgate cluster drain ${name} --cancel --reason TEXT`;

const silentText = (name: string): string =>
  `${name} does not answer: it goes on when it is back; when it is lost for good: sealgate cluster remove ${name}`;

/** Asked again while the gateway does not answer; it must be good to be asked twice. */
export const askPatiently = <T>(ask: () => Promise<T>): Promise<T> => retryFor(ask, PATIENCE_MS, () => true);

/** Resolves when it is out, or empty when it is to stay. Rejects with the reason when it goes on as before. */
export async function followDeparture(admin: AdminClient, gateway: Followed): Promise<void> {
  const { node, name } = gateway;
  console.error(
    `The cluster goes on with this by itself, also when you end this command. How far it is: sealgate cluster; ${wayBack(name)}`,
  );
  let told = '';
  for (;;) {
    const status = await askPatiently(() => admin.query<ClusterStatus>('cluster.status'));
    const { members, departure } = status;
    if (!members.some((member) => member.node === node)) return;
    if (departure?.node !== node) throw new CommandFailed(`It was called off: ${name} stays a member.`);
    checkGoesOn(gateway, status);
    const state = await drainOf(admin, gateway);
    const text = state ? drainText(gateway, state) : silentText(name);
    if (text !== told) console.error(text);
    told = text;
    if (departure.aim === 'empty' && state?.draining && state.left === 0) return;
    await wait(POLL_MS);
  }
}

export const drainOf = (admin: AdminClient, { node }: Followed): Promise<DrainState | null> =>
  admin.query<DrainState>('cluster.draining', { member: node }).catch(() => null);

/** Throws when it was given up. */
export function checkGoesOn({ node, name }: Followed, { departure }: ClusterStatus): void {
  if (departure?.node !== node || departure.givenUp === '') return;
  const why = `${name} accepts mail again and stays: ${departure.givenUp}. Give the same command again to try it again`;
  const hurry =
    ', or with --without-drain: its mails are delivered by the others once it is silent, those without a copy are not';
  throw new CommandFailed(`${why}${departure.aim === 'out' ? hurry : ''}.`);
}

export function drainText(
  { name }: Followed,
  { left, inLine, queued, held, handedOver, waitsFor }: DrainState,
): string {
  const why = waitsFor === '' ? '' : `; ${waitsFor}`;
  return `${name}: ${left} mails left (${inLine} being processed, ${queued} in the queue, ${held} held), ${handedOver} handed over${why}`;
}
