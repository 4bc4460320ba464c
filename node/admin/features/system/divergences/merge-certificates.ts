/** Merges the certificates that our CAs issued, so that they can be revoked. None is assigned to its user, or trusted. */
import type { NewEvent } from '#consensus/event-log.ts';
import { decodeEvent, encodeEvent } from '#domain/kernel/decider.ts';
import {
  type CertificateEvent,
  certificateDecider,
  certificateStream,
  isBlankCertificate,
} from '#domain/pki/certificates/certificate.ts';
import { type CaEvent, caDecider, caStream } from '#domain/pki/certificates/certificate-authority.ts';
import { type Change, decodeAll } from '#node/mail/offline/merge-rule.ts';
import { readCa } from '#node/pki/ca/own-ca.ts';
import type { DivergedEvent } from '#node/storage/ledger/diverged-events.ts';
import { execute, metaForStep } from '#node/storage/ledger/execute.ts';
import type { MergeContext, MergeItem } from './merge-context.ts';

export interface DivergedCertificate {
  readonly event: DivergedEvent;
  readonly facts: Extract<CertificateEvent, { type: 'CertificateIssued' | 'CertificateImported' }>;
}

/** The certificates that exist only in the diverged events, or that were merged from them. */
export async function listDivergedCertificates(context: MergeContext): Promise<DivergedCertificate[]> {
  const certificates: DivergedCertificate[] = [];
  for (const event of context.divergence.events) {
    if (event.version !== 1 || !Object.hasOwn(certificateDecider.schemas, event.kind)) continue;
    const facts = decodeEvent<CertificateEvent>(certificateDecider, event);
    if (facts.type !== 'CertificateIssued' && (facts.type !== 'CertificateImported' || event.isErased))
      continue;
    if (event.stream !== certificateStream(facts.sha256)) continue;
    if ((await context.log.read(event.stream)).length === 0 || (await context.isRecorded(event)))
      certificates.push({ event, facts });
  }
  return certificates;
}

/** `certificates` are those that are not merged with their key or CA. */
export async function planCertificates(
  context: MergeContext,
  certificates: readonly DivergedCertificate[],
): Promise<MergeItem[]> {
  const items: MergeItem[] = [];
  for (const certificate of certificates) {
    const { event, facts } = certificate;
    if (facts.type !== 'CertificateIssued' || facts.usages.includes('ca')) continue;
    items.push({
      kind: 'certificate',
      sources: [event],
      state: (await context.isRecorded(event)) ? 'merged' : 'pending',
      apply: () => mergeCertificate(context, certificate),
    });
  }
  return items;
}

async function mergeCertificate(context: MergeContext, certificate: DivergedCertificate): Promise<void> {
  const { event, facts } = certificate;
  await context.applyRule({ merge: async (change) => change }, await copyCertificate(context, certificate));
  if (!isBlankCertificate(facts)) return;
  // Its owner was erased, so nobody has its key.
  const { ca, ledger } = context.deps;
  const meta = context.createMeta(event);
  await ca.revoke(facts.sha256, 'cessationOfOperation', metaForStep(meta, 'revoke'));
  const erase = { type: 'EraseCertificate', at: meta.atMs } as const;
  await execute(ledger, certificateDecider, event.stream, erase, metaForStep(meta, 'erase'));
}

/** The copy is distrusted from the start. As the most recently trusted certificate, it would otherwise be chosen for new mail. */
export async function copyCertificate(
  context: MergeContext,
  certificate: DivergedCertificate,
): Promise<Change> {
  const { event } = certificate;
  const distrusted = encodeEvent(certificateDecider, { type: 'CertificateDistrusted', at: event.atMs });
  return [await copyFirstEvent(context, certificate), context.copy(event, distrusted, 1)];
}

/**
 * A certificate whose CA could not be merged is recorded as imported. Its CA's id is unknown here or belongs to another
 * CA, whose CRL would have no effect on it.
 */
async function copyFirstEvent(
  context: MergeContext,
  { event, facts }: DivergedCertificate,
): Promise<NewEvent> {
  if (facts.type !== 'CertificateIssued') return context.copy(event);
  const { authorityId, ...details } = facts;
  const [created] = decodeAll<CaEvent>(
    caDecider,
    context.streams.get(caStream(authorityId))?.slice(0, 1) ?? [],
  );
  if (created?.type !== 'AuthorityCreated') return context.copy(event);
  if ((await readCa(context.deps, authorityId))?.facts.sha256 === created.sha256) return context.copy(event);
  const imported = { ...details, type: 'CertificateImported', origin: 'operator' } as const;
  return context.copy(event, encodeEvent(certificateDecider, imported));
}
