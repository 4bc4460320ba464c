/**
 * Revokes a certificate permanently. If one of our CAs issued it, it appears on that CA's next CRL.
 */

import { BATCH_EVENTS_MAX } from '#consensus/event-log.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import {
  type CertificateRefusal,
  certificateDecider,
  certificateStream,
  type RevocationReason,
} from '#domain/pki/certificates/certificate.ts';
import { caDecider, caStream } from '#domain/pki/certificates/certificate-authority.ts';
import { type CommandMeta, toNewEvent, tryAppend } from '#node/storage/ledger/execute.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { CaPorts } from './ca-ports.ts';
import { readCa } from './own-ca.ts';

export type RevokeResult =
  { readonly kind: 'done' } | { readonly kind: 'refused'; readonly refusal: CertificateRefusal };

/** Idempotent. The certificate's and the CA's events are appended atomically. */
export async function revokeCertificate(
  ports: CaPorts,
  sha256: string,
  reason: RevocationReason,
  meta: CommandMeta,
): Promise<RevokeResult> {
  const stream = certificateStream(sha256);
  for (let attempt = 0; ; attempt++) {
    const stored = await ports.ledger.readStream(stream);
    const certificate = foldStream(certificateDecider, stored);
    const revoke = { type: 'RevokeCertificate', reason, at: meta.atMs } as const;
    const decision = certificateDecider.decide(revoke, certificate);
    if (decision.kind === 'refused') return decision;
    if (decision.events.length === 0 || certificate.status === 'absent') return { kind: 'done' };
    const newEvents = decision.events.map((event, i) =>
      toNewEvent(certificateDecider, stream, event, meta, i),
    );
    let expected = { stream, version: stored.length };
    const { authorityId } = certificate;
    const issuingCa = authorityId === null ? null : await readCa(ports, authorityId);
    if (issuingCa) {
      // The CA's stream orders all its revocations and CRLs.
      const { serial, notAfter } = certificate.facts;
      const command = { type: 'RevokeSerial', serial, reason, notAfter, at: meta.atMs } as const;
      const caDecision = caDecider.decide(command, issuingCa.state);
      const events = caDecision.kind === 'accepted' ? caDecision.events : [];
      const issuerStream = caStream(issuingCa.facts.authorityId);
      newEvents.push(
        ...events.map((event, i) => toNewEvent(caDecider, issuerStream, event, meta, newEvents.length + i)),
      );
      expected = { stream: issuerStream, version: issuingCa.version };
    }
    if (await tryAppend(ports.ledger, newEvents, expected, attempt)) return { kind: 'done' };
  }
}

/** Revokes many certificates of our own CAs in batches of a hundred events. The caller issues the CRLs. */
export async function revokeMany(
  ports: Pick<CaPorts, 'ledger'>,
  certificates: readonly KnownCertificate[],
  reason: RevocationReason,
  meta: CommandMeta,
): Promise<void> {
  const byCa = Map.groupBy(certificates, ({ authorityId }) => authorityId ?? '');
  for (const [authorityId, group] of byCa) {
    for (let offset = 0; offset < group.length; offset += BATCH_EVENTS_MAX - 1) {
      const batch = group.slice(offset, offset + BATCH_EVENTS_MAX - 1);
      const requestId = `${meta.requestId}|${authorityId}|${batch[0]?.facts.serial}`;
      await revokeBatch(ports, authorityId, batch, reason, { ...meta, requestId });
    }
  }
}

async function revokeBatch(
  ports: Pick<CaPorts, 'ledger'>,
  authorityId: string,
  certificates: readonly KnownCertificate[],
  reason: RevocationReason,
  meta: CommandMeta,
): Promise<void> {
  const at = meta.atMs;
  const stream = caStream(authorityId);
  const revoked = { type: 'CertificateRevoked', reason, at } as const;
  for (let attempt = 0; ; attempt++) {
    const issuingCa = await readCa(ports, authorityId);
    const serials = certificates.map(({ facts: { serial, notAfter } }) => ({ serial, notAfter }));
    const caDecision =
      issuingCa && caDecider.decide({ type: 'RevokeSerials', serials, reason, at }, issuingCa.state);
    const events = caDecision?.kind === 'accepted' ? caDecision.events : [];
    const newEvents = [
      ...events.map((event, i) => toNewEvent(caDecider, stream, event, meta, i)),
      ...certificates.map(({ facts }, i) =>
        toNewEvent(certificateDecider, certificateStream(facts.sha256), revoked, meta, i + 1),
      ),
    ];
    if (await tryAppend(ports.ledger, newEvents, { stream, version: issuingCa?.version ?? 0 }, attempt))
      return;
  }
}
