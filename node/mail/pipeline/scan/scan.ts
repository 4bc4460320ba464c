/** Part of the stage `plan`: scans the versions of a message that the rules ask for, and adds the results to the facts. */

import type { DecryptedMail, MessageVersion } from '#domain/mail/stages.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { needsScan } from '#domain/policy/planning/plan-scan.ts';
import type { DocumentPort } from '#node/formats/inspection/port.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { createScanClient, type ScanClient } from '#node/platform/fetch/scanners/client.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { ScanPendingError, scanMessage } from './scan-message.ts';

/** Half of a worker's capacity for large messages, so that a hung scanner does not block other mail. */
const SCANS_MAX = 4;
/** If no running scan finishes within this time, the waiting messages return to the spool. */
const STALLED_MS = 2000;
const DEFAULT_TIMEOUT_MS = 90_000;

type ScanStagePorts = Pick<PipelinePorts, 'settings' | 'callMain'>;

let client: ScanClient | null = null;
const runningScans = new Set<Promise<unknown>>();

/**
 * Evaluates the rules, and again with the scan result if a plan needs one.
 * Throws if the message has to wait in the spool.
 */
export async function decideWithScan<Decision extends { readonly plans: readonly RecipientPlan[] }>(
  mail: DecryptedMail,
  decide: (mail: DecryptedMail) => Decision,
  ports: ScanStagePorts,
  decision: Decision = decide(mail),
): Promise<Decision> {
  const plansToScan = decision.plans.filter(needsScan);
  if (plansToScan.length === 0) return decision;
  const abortController = new AbortController();
  const scanning = withScanSlot(() => scanVersions(mail, plansToScan, ports, abortController.signal));
  try {
    const timeoutMs = ports.settings.scanning?.timeoutMs ?? DEFAULT_TIMEOUT_MS;
    return decide(await withTimeout(scanning, timeoutMs, createTimeoutHandler('the scan takes too long')));
  } finally {
    abortController.abort(); // Stops the scan, because the spool file is about to be closed.
  }
}

async function withScanSlot<T>(scan: () => Promise<T>): Promise<T> {
  while (runningScans.size >= SCANS_MAX)
    await withTimeout(Promise.race(runningScans), STALLED_MS, createTimeoutHandler('the scanners are busy'));
  const result = scan();
  const slot: Promise<unknown> = result.catch(() => {}).finally(() => runningScans.delete(slot));
  runningScans.add(slot);
  return result;
}

async function scanVersions(
  mail: DecryptedMail,
  plans: readonly RecipientPlan[],
  { settings: { layout, scanning }, callMain }: ScanStagePorts,
  signal: AbortSignal,
): Promise<DecryptedMail> {
  client ??= createScanClient(layout);
  const documents: DocumentPort = (request) => callMain('readDocuments', request);
  const ports = {
    client,
    signal,
    documents,
    scratchFolder: layout.scratch,
    scanners: scanning?.scanners ?? [],
  };
  const { collectScanItems } = await import('./scan-items.ts');
  const { envelope, session } = mail.header;
  const recipientFacts = new Map(mail.recipientFacts);
  const getVersion = ({ recipient }: RecipientPlan): MessageVersion | undefined =>
    mail.versions.get(recipient);
  for (const [version, group] of Map.groupBy(plans, getVersion)) {
    signal.throwIfAborted();
    const recipients = group.map(({ recipient }) => recipient);
    const items = await collectScanItems(version ?? mail, ports);
    // A copy that is not decrypted also has what decryption leaves out, such as unsigned parts.
    const keepsOriginal =
      version?.isUnwrapped && group.some(({ copies }) => copies.some(({ decrypt }) => !decrypt));
    const original = keepsOriginal ? (await collectScanItems(mail, ports)).messages : [];
    const { peerAddress, helo, zone } = session;
    const scan = await scanMessage(
      { ...items, messages: [...items.messages, ...original] },
      { sender: envelope.sender ?? '', recipients, peerAddress, helo, isInternal: zone === 'inside' },
      ports,
    );
    for (const address of recipients) {
      const facts = recipientFacts.get(address);
      if (!facts) throw new Error('no facts for a recipient');
      recipientFacts.set(address, { ...facts, scan });
    }
  }
  return { ...mail, recipientFacts };
}

/** Returns a timeout handler that sends the message back to the spool. */
const createTimeoutHandler = (cause: string) => (): never => {
  throw new ScanPendingError(cause);
};
