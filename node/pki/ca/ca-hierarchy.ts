/**
 * The intermediate CAs under our root, created with it at first start, or later for a root that has been issuing
 * directly.
 *
 * One issues user certificates and one the gateway's server certificates, because the Baseline Requirements forbid one
 * CA for both (S/MIME BR §7.1.2.2 g). With both in place, daily operation does not need the root's private key.
 */

import { type CaPurpose, caStream, ROOT_CA_ID } from '#domain/pki/certificates/certificate-authority.ts';
import { ISSUING_STREAM, issuingDecider } from '#domain/pki/certificates/issuing.ts';
import {
  appendWithRetry,
  type CommandMeta,
  errorCode,
  metaForStep,
  toNewEvent,
} from '#node/storage/ledger/execute.ts';
import { maxReadableFormat } from '#node/storage/ledger/log/format-gate.ts';
import type { CaPorts, CaSettings } from './ca-ports.ts';
import { createRootCa, createSubordinateCa } from './create-ca.ts';
import { collectEvents } from './generate-key.ts';
import { createCaSigner, type OwnCa, readCa, readIssuingCas } from './own-ca.ts';

const HIERARCHY_FORMAT = 3; // The log format (domain/kernel/log-format.ts) that introduced intermediate CAs.

/** Creates the root and its intermediate CAs unless a root exists. If two gateways race, the first wins. */
export async function ensureRootCa(ports: CaPorts, settings: CaSettings, meta: CommandMeta): Promise<OwnCa> {
  const existing = await readCa(ports);
  if (existing) return existing;
  const { state } = await readIssuingCas(ports);
  const purposes = maxReadableFormat() < HIERARCHY_FORMAT ? [] : (['people', 'servers'] as const);
  const root = createRootCa(ports, settings, meta);
  const subordinates = purposes.map((purpose) =>
    createSubordinateCa(ports, settings, { issuer: root, purpose, issuing: state }, meta),
  );
  const newCas = await Promise.all([root, ...subordinates]);
  try {
    await appendWithRetry(ports.ledger, collectEvents(newCas), {
      stream: caStream(ROOT_CA_ID),
      version: 0,
    });
  } catch (error) {
    if (errorCode(error) !== 'version-conflict') throw error; // Another gateway was first.
  }
  const created = await readCa(ports);
  if (!created) throw new Error('the CA that was just recorded is missing from its stream');
  return created;
}

export interface IssuingCaOptions {
  /** The current CA, which is under an external root, goes on issuing. The new one only signs proofs of delivery. */
  readonly keepsIssuer?: boolean;
}

/**
 * Creates a new issuing CA under the root. Its predecessor keeps issuing CRLs. Rejects with LogError
 * `version-conflict`, recording nothing, if another gateway creates one concurrently.
 */
export async function createIssuingCa(
  ports: CaPorts,
  settings: CaSettings,
  purpose: CaPurpose,
  meta: CommandMeta,
  { keepsIssuer = false }: IssuingCaOptions = {},
): Promise<readonly string[]> {
  const root = await ensureRootCa(ports, settings, metaForStep(meta, 'root'));
  const { state, version } = await readIssuingCas(ports);
  const issuer = { ...root, sign: createCaSigner(ports, root) };
  // Also create the other intermediate CA if it is missing, so that the root no longer has to issue.
  const missing = (['people', 'servers'] as const).filter(
    (candidate) => candidate === purpose || state[candidate] === ROOT_CA_ID,
  );
  const created = await Promise.all(
    missing.map((missingPurpose) =>
      createSubordinateCa(ports, settings, { issuer, purpose: missingPurpose, issuing: state }, meta),
    ),
  );
  const newEvents = collectEvents(created);
  if (keepsIssuer) {
    const kept = {
      type: 'IssuingAuthorityChosen',
      purpose,
      authorityId: state[purpose],
      at: meta.atMs,
    } as const;
    newEvents.push(toNewEvent(issuingDecider, ISSUING_STREAM, kept, meta, newEvents.length));
  }
  await appendWithRetry(ports.ledger, newEvents, { stream: ISSUING_STREAM, version });
  return created.map(({ facts }) => facts.authorityId);
}
