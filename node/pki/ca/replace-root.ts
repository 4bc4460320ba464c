/**
 * Replaces the root and intermediate CAs, since a root's name and CRL URL cannot be changed. The old root's CRL is
 * discontinued.
 *
 * One append replaces the CAs. The old intermediate CAs are revoked, so users get new certificates on demand. Their
 * private keys are kept so that old mail can still be decrypted.
 */

import { BATCH_EVENTS_MAX } from '#consensus/event-log.ts';
import type { Decider } from '#domain/kernel/decider.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { caStream, ROOT_CA_ID } from '#domain/pki/certificates/certificate-authority.ts';
import { anchorStream, trustAnchorDecider } from '#domain/pki/certificates/trust-anchor.ts';
import { COMPANY_KEY_STREAM, companyKeyDecider } from '#domain/pki/keys/company-key.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import {
  appendWithRetry,
  type CommandMeta,
  execute,
  loadState,
  metaForStep,
  toNewEvent,
} from '#node/storage/ledger/execute.ts';
import type { CaPorts, CaSettings } from './ca-ports.ts';
import { createRootCa, createSubordinateCa } from './create-ca.ts';
import { collectEvents } from './generate-key.ts';
import { readCa, readIssuingCas } from './own-ca.ts';
import { ensureCrls } from './publish-crl.ts';

/** False once the root's key has been taken offline, or there is a CA under another root. */
export async function canReplaceRoot(ports: Pick<CaPorts, 'ledger'>): Promise<boolean> {
  const { state } = await readIssuingCas(ports);
  const [root, usersCa] = await Promise.all([readCa(ports), readCa(ports, state.people)]);
  if (!root || !usersCa || root.state.isKeyOffline || state.requests.length > 0) return false;
  return usersCa.certificate.issuer.key === root.certificate.subject.key;
}

/**
 * `listIssued` returns the fingerprints of the certificates under the old root, the CAs' first. It is called once the new
 * keys exist, and may reject to keep the old root.
 */
export async function replaceRoot(
  ports: CaPorts,
  settings: CaSettings,
  listIssued: () => Promise<readonly string[]>,
  meta: CommandMeta,
): Promise<void> {
  const { ledger } = ports;
  const { state } = await readIssuingCas(ports);
  const root = createRootCa(ports, settings, meta);
  const intermediates = (['people', 'servers'] as const).map((purpose) =>
    createSubordinateCa(ports, settings, { issuer: root, purpose, issuing: state }, meta),
  );
  const newEvents = collectEvents(await Promise.all([root, ...intermediates]));

  async function addEvents<C, E extends { readonly type: string }, S>(
    decider: Decider<C, E, S, string>,
    stream: string,
    command: C,
  ): Promise<void> {
    const decision = decider.decide(command, await loadState(ledger, decider, stream));
    for (const event of decision.kind === 'accepted' ? decision.events : [])
      newEvents.push(toNewEvent(decider, stream, event, meta, newEvents.length));
  }

  const old = await readCa(ports);
  if (!old) throw new Error('there is no root to replace');
  const at = meta.atMs;
  await addEvents(trustAnchorDecider, anchorStream(old.facts.sha256), { type: 'RemoveTrustAnchor', at });
  // The company key bears the root's name. A new one is created on demand.
  const companyKey = await loadState(ledger, companyKeyDecider, COMPANY_KEY_STREAM);
  if (companyKey !== null)
    await addEvents(keyRecordDecider, keyStream(companyKey), { type: 'RetireKey', at });
  const revoke = { type: 'RevokeCertificate', reason: 'superseded', at } as const;
  // The CAs come first, so a certificate that does not fit into this batch is unusable even before it is revoked.
  const remaining: string[] = [];
  for (const sha256 of await listIssued()) {
    if (newEvents.length >= BATCH_EVENTS_MAX) remaining.push(sha256);
    else await addEvents(certificateDecider, certificateStream(sha256), revoke);
  }
  await appendWithRetry(ledger, newEvents, { stream: caStream(ROOT_CA_ID), version: old.version });
  for (const sha256 of remaining)
    await execute(ledger, certificateDecider, certificateStream(sha256), revoke, metaForStep(meta, sha256));
  await ensureCrls(ports, metaForStep(meta, 'lists'));
}
