/**
 * A proof of erasure: a human-readable statement, followed by the signed event that it is generated from, as two export
 * lines.
 *
 * Verification regenerates the statement from the event, so no word of it can be changed. This makes its template a
 * storage format. Only a comparison with the real log, or an export of it, shows that the event is part of that log.
 */

import { createHash } from 'node:crypto';
import { encodeCanonical, sha256Digest } from '#consensus/event-codec.ts';
import type { Position, StoredEvent } from '#consensus/event-log.ts';
import { ed25519PublicKey, verifySignature } from '#consensus/signing.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type ErasureEvent, erasureDecider } from '#domain/users/erasure/erasure.ts';
import { addressDigest } from '#domain/users/erasure/pseudonym.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { formatEventLine, formatHeaderLine, parseHeader, parseLine } from './export-format.ts';

export interface VerifiedErasure {
  readonly address: string;
  readonly clusterId: string;
  readonly event: StoredEvent;
}

/** `position` must be that of an AddressErased event. Returns null if that event has been redacted. */
export async function createErasureProof(
  ledger: Pick<LedgerPort, 'identity' | 'signers' | 'read'>,
  position: Position,
  address: string,
): Promise<string | null> {
  const [{ clusterId }, signers, [event]] = await Promise.all([
    ledger.identity(),
    ledger.signers(),
    ledger.read(position, 1),
  ]);
  const key = event && signers[event.node];
  if (!key) throw new Error(`event ${position} or its signer is not known`);
  return event.redacted === undefined ? renderStatement(clusterId, key, event, address).text : null;
}

/** The event has only a pseudonym and a digest. `claimedAddress` is shown if it matches that digest. */
function renderStatement(
  clusterId: string,
  key: Uint8Array,
  event: StoredEvent,
  claimedAddress: string,
): { address: string; text: string } {
  const erased = decodeEvent<ErasureEvent>(erasureDecider, event);
  if (erased.type !== 'AddressErased') throw new Error('is not about a completed erasure');
  const subject = erased.of; // The salted digest of the erased address.
  const address =
    subject && addressDigest(subject.salt, claimedAddress) === subject.digest
      ? claimedAddress
      : erased.address;
  const lines = [
    'Sealgate: statement of an erasure',
    '',
    `Address: ${address}`,
    `${subject ? 'Erased:' : 'Ended: '}  ${new Date(event.atMs).toISOString()}`,
    `By:      ${event.actor}`,
    `Reason:  ${event.reason}`,
    '',
    ...erased.statement,
    ...(address === erased.address ? [] : ['', `The pseudonym in the event log is ${erased.address}.`]),
    '',
    `Event ${event.position} of the log ${clusterId}`,
    `Signed by ${event.node}, key ${createHash('sha256').update(key).digest('hex')}`,
    '',
    formatHeaderLine(clusterId, { [event.node]: Buffer.from(key).toString('base64url') }) +
      formatEventLine(event),
  ];
  return { address, text: lines.join('\n') };
}

/** Returns what the file proves on its own, or a description of what is wrong with it. */
export async function readErasureProof(
  text: string,
): Promise<VerifiedErasure | { readonly problem: string }> {
  const [header = '', lastLine = ''] = text.split(/(?<=\n)/).slice(-2);
  try {
    const { clusterId, keys } = parseHeader(Buffer.from(header));
    const line = parseLine(Buffer.from(lastLine));
    if (line.kind !== 'event') throw new Error('no event');
    const { event } = line;
    const key = Buffer.from(keys[event.node] ?? '', 'base64url');
    const isIntact = sha256Digest(encodeCanonical(event)).equals(event.hash);
    if (!isIntact || !(await verifySignature(event, () => ed25519PublicKey(key))))
      return { problem: 'its signature is invalid' };
    const expected = renderStatement(clusterId, key, event, /^Address: (.*)$/m.exec(text)?.[1] ?? '');
    if (expected.text !== text) return { problem: 'its text is not the one that was signed' };
    return { address: expected.address, clusterId, event };
  } catch {
    return { problem: 'it is not the statement of an erasure' };
  }
}
