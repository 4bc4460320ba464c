/**
 * Tells the main thread what came with a partner's signed mail (what the program can read, where answers are to be
 * encrypted to), not again with each mail: within some minutes the same announcement says nothing new, and one that
 * could not be recorded is repeated after them.
 */
import { createHash } from 'node:crypto';
import type { Announced } from './brought-keys.ts';
import type { Ask } from './facts.ts';

const SAID_MS = 5 * 60_000; // A partner that was forgotten meanwhile is known again within five minutes.
const SAID_MAX = 1000; // Busy partners of a thread; beyond it all are told once more.

/** What was announced last for each address, and until when it need not be said again. */
const said = new Map<string, { what: string; untilMs: number }>();

export async function announce(ask: Ask, announced: Announced): Promise<void> {
  const { address } = announced;
  const what = summaryOf(announced);
  const before = said.get(address);
  const nowMs = performance.now();
  if (before?.what === what && nowMs < before.untilMs) return;
  if (said.size >= SAID_MAX) said.clear();
  said.set(address, { what, untilMs: nowMs + SAID_MS });
  await ask('announced', announced);
}

function summaryOf({ capabilities, certificate, forAnswers }: Announced): string {
  const octets = (parameters: Uint8Array | null): string =>
    parameters === null ? '' : Buffer.from(parameters).toString('hex');
  const reads = capabilities?.map(({ oid, parameters }) => `${oid}=${octets(parameters)}`) ?? [];
  const answers = forAnswers
    ? createHash('sha256').update(forAnswers.certificate).digest('hex')
    : 'no certificate';
  return `${certificate} ${answers} ${reads}`;
}
