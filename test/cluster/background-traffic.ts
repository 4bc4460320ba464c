/** Generates changes and mail while something happens to a cluster, and checks afterwards that nothing acknowledged was lost. */
import assert from 'node:assert/strict';
import { addDomain, type ScratchCluster } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const APPEARS_MS = 120_000;
let flows = 0; // Each flow uses its own names.

export interface Flow {
  /** The gateways on which changes are made, in rotation. */
  readonly changesOn: readonly Gateway[];
  /** The gateways to which messages are submitted, in rotation. Recipients are at `domain`, which the cluster knows. */
  readonly mailsOn: readonly Gateway[];
  readonly domain: string;
  /** The gateway on which all changes must eventually be visible. */
  readonly seenOn: Gateway;
}

/** Rejects if `done` does. Senders and operators may occasionally get a temporary failure and retry. */
export async function flowsUntil(
  cluster: ScratchCluster,
  done: Promise<unknown>,
  { changesOn, mailsOn, domain, seenOn }: Flow,
): Promise<void> {
  flows += 1;
  const changes: string[] = [];
  const mails: string[] = [];
  let ended = false;
  const end = (): void => {
    ended = true;
  };
  done.then(end, end);
  // One slow change can outlast the operation, and the first message may go to a gateway that is leaving.
  for (let i = 1; !ended || i <= mailsOn.length; i++) {
    const added = `change-${flows}-${i}.${domain}`;
    await addDomain(changesOn[i % changesOn.length]!, added).then(
      () => changes.push(added),
      () => {},
    );
    const to = `mail-${flows}-${i}@${domain}`;
    const mail = `From: a@partner.example\r\nSubject: ${i}\r\n\r\n${i}\r\n`;
    const { outsidePort } = mailsOn[i % mailsOn.length]!;
    await submit(outsidePort, { from: 'a@partner.example', to: [to], mail }).then(
      () => mails.push(to),
      () => {},
    );
  }
  await done;
  assert.ok(changes.length > 0, `no change was made\n${cluster.output()}`);
  assert.ok(mails.length > 0, `no mail was accepted\n${cluster.output()}`);
  for (const added of changes) await cluster.waitForDomain(seenOn, added);
  // Any gateway may deliver it, because a lease may expire on a busy machine.
  const hasLeft = (to: string): boolean =>
    cluster.gateways.some(({ delivered }) => delivered.some(({ recipients }) => recipients.includes(to)));
  await until(
    () => mails.every(hasLeft),
    APPEARS_MS,
    () => `messages are missing: ${mails.filter((to) => !hasLeft(to))}\n${cluster.output()}`,
  );
}
