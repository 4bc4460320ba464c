/**
 * Looks up missing recipient keys that a rule requires, before the policy decision.
 *
 * Server responses are parsed here, in a worker that can be killed, and recorded by the main thread. All recipients are
 * looked up concurrently, within the configured timeout; for each, the sources are tried in order until one has an
 * encryption key. A failure or timeout is reported as such and never treated as "no key".
 */

import type { FailedLookup, SignMethod } from '#domain/policy/facts.ts';
import {
  describeKey,
  filterUserIds,
  importPublicKeys,
  mergeKey,
} from '#node/formats/crypto/openpgp/lazy-keys.ts';
import { toPartnerKeyDetails } from '#node/formats/crypto/openpgp/partner-key-facts.ts';
import type { OpenPgpKeyDescription } from '#node/formats/crypto/openpgp/public-key.ts';
import { findStandaloneRevocations } from '#node/formats/crypto/openpgp/standalone-revocations.ts';
import { parseReadableCertificates } from '#node/formats/crypto/x509/certificate-bundle.ts';
import { X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import type { DescribedKey, MessageRef } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { CLOCK_UNCERTAIN } from '#node/platform/clock/clock-watch.ts';

export const KEYS_MAX = 10; // Per user and server: the current key and older ones.

interface SearchResult {
  /** The facts about the recipients may be out of date. */
  readonly mayHaveChanged: boolean;
  /** By address, for recipients who have no key yet. */
  readonly failed: ReadonlyMap<string, FailedLookup>;
}

/** `neededKeys` maps each address to the methods for which a key would help. */
export async function findKeys(
  neededKeys: ReadonlyMap<string, readonly SignMethod[]>,
  messageRef: MessageRef,
  atMs: number,
  callMain: CallMain,
  { isClockUncertain = false } = {},
): Promise<SearchResult> {
  const context: SearchContext = { messageRef, atMs, callMain, isClockUncertain };
  const failed = new Map<string, FailedLookup>();
  const searches = [...neededKeys].map(async ([address, methods]) => {
    const { mayHaveChanged, errors } = await searchSources(address, methods, context);
    if (errors.length > 0)
      failed.set(address, { failure: 'key-lookup-failed', methods, why: errors.join('; ') });
    return mayHaveChanged;
  });
  return { mayHaveChanged: (await Promise.all(searches)).some(Boolean), failed };
}

interface SearchContext {
  readonly messageRef: MessageRef;
  readonly atMs: number;
  readonly callMain: CallMain;
  readonly isClockUncertain: boolean;
}

/** Tries one recipient's sources in order. Once one has supplied a key, the errors of the others no longer count. */
async function searchSources(
  address: string,
  methods: readonly SignMethod[],
  { messageRef, atMs, callMain, isClockUncertain }: SearchContext,
): Promise<{ mayHaveChanged: boolean; errors: readonly string[] }> {
  const { sources, waitMs, hasKey = false } = await callMain('keySources', { address, methods });
  const deadlineMs = performance.now() + waitMs;
  const errors: string[] = [];
  for (const source of sources) {
    const remainingMs = Math.ceil(deadlineMs - performance.now());
    const response =
      remainingMs > 0 ? await callMain('queryKeySource', { source, address, timeoutMs: remainingMs }) : null;
    if (response?.kind !== 'success') {
      errors.push(`${source}: ${response?.reason ?? 'not queried in time'}`);
      continue;
    }
    const { certificates, openPgp } = response.found;
    const { keys, isDamaged } = await readOpenPgp(openPgp, address, atMs, callMain);
    const readable = parseCertificates(certificates);
    const isUnreadable =
      (methods.includes('openpgp') && isDamaged) ||
      (methods.includes('smime') && certificates.length > 0 && readable.length === 0);
    const problem =
      response.incompleteReason ?? (isUnreadable ? 'the key in the response is unreadable' : undefined);
    const foundKeys = { address, source, messageRef, certificates: readable, openPgp: keys, problem };
    const { availableMethods } = await callMain('recordFoundKeys', foundKeys);
    if (availableMethods.some((method) => methods.includes(method)))
      return { mayHaveChanged: true, errors: [] };
    if (isClockUncertain && certificates.length + openPgp.length > 0) errors.push(CLOCK_UNCERTAIN);
    if (problem) errors.push(`${source}: ${problem}`);
  }
  return { mayHaveChanged: sources.length > 0 || hasKey, errors };
}

export const toDescribedKey = (key: OpenPgpKeyDescription): DescribedKey => ({
  fingerprint: key.fingerprint,
  facts: toPartnerKeyDetails(key),
  revoked: key.status === 'revoked',
});

async function readOpenPgp(
  files: readonly Uint8Array[],
  address: string,
  atMs: number,
  callMain: CallMain,
): Promise<{ keys: DescribedKey[]; isDamaged: boolean }> {
  let isDamaged = false;
  const described: DescribedKey[] = [];
  const storedKeys =
    files.length === 0 ? [] : (await callMain('openPgpSigners', { addresses: [address] })).keys;
  for (const file of files.slice(0, KEYS_MAX)) {
    const { keys } = await importPublicKeys(file, { atMs, selfSignaturesOnly: true });
    isDamaged ||= keys.length === 0 && findStandaloneRevocations(file).length === 0;
    for (const { fingerprint, publicKey } of keys.slice(0, KEYS_MAX)) {
      const storedKey = storedKeys.find((stored) => stored.fingerprint === fingerprint);
      // A server's copy may be stale or incomplete, so it is merged with ours. A new key is accepted for this address
      // only.
      const accepted = storedKey
        ? await mergeKey(storedKey.publicKey, publicKey, atMs)
        : await filterUserIds(publicKey, address);
      const key = accepted && (await describeKey(accepted, atMs));
      if (key && (storedKey || isUsable(key))) described.push(toDescribedKey(key));
    }
  }
  return { keys: described, isDamaged };
}

const isUsable = ({ status, usages, addresses }: OpenPgpKeyDescription): boolean =>
  status === 'valid' && usages.includes('encrypt') && addresses.length > 0;

function parseCertificates(files: readonly Uint8Array[]): Uint8Array[] {
  try {
    return parseReadableCertificates(files.slice(0, KEYS_MAX))
      .map(({ der }) => der)
      .slice(0, KEYS_MAX * 2); // Including their issuers.
  } catch (error) {
    if (error instanceof X509Error) return []; // Untrusted input.
    throw error;
  }
}
