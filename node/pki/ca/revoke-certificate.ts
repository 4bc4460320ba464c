/**
 * Revokes a certificate: for good, and on the next CRL when an authority of our own issued it.
 */

import { foldStream } from '#domain/kernel/decider.ts';
import { authorityDecider, authorityStream } from '#domain/pki/certificates/authority.ts';
import {
  type CertificateRefusal,
  certificateDecider,
  certificateStream,
  type RevocationReason,
} from '#domain/pki/certificates/certificate.ts';
import {
  appendSurely,
  type CommandMeta,
  draftOf,
  errorCode,
  RETRIES_MAX,
} from '#node/storage/ledger/execute.ts';
import type { CaPorts } from './ca-ports.ts';
import { readAuthority } from './own-authority.ts';

export type RevokeResult =
  | { readonly kind: 'done' }
  | { readonly kind: 'refused'; readonly refusal: CertificateRefusal };

/** Asked twice, recorded once. The events of both streams stand or fall together. */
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
    const decision = certificateDecider.decide(
      { type: 'RevokeCertificate', reason, at: meta.atMs },
      certificate,
    );
    if (decision.kind === 'refused') return decision;
    if (decision.events.length === 0 || certificate.status === 'absent') return { kind: 'done' };
    const drafts = decision.events.map((event, i) => draftOf(certificateDecider, stream, event, meta, i));
    let expect = { stream, version: stored.length };
    const { authorityId } = certificate;
    const own = authorityId === null ? null : await readAuthority(ports, authorityId);
    if (own) {
      // The authority's stream puts all its revocations and CRLs in one order.
      const { serial, notAfter } = certificate.facts;
      const command = { type: 'RevokeSerial', serial, reason, notAfter, at: meta.atMs } as const;
      const listed = authorityDecider.decide(command, own.state);
      const events = listed.kind === 'accepted' ? listed.events : [];
      const authority = authorityStream(own.facts.authorityId);
      drafts.push(
        ...events.map((event, i) => draftOf(authorityDecider, authority, event, meta, drafts.length + i)),
      );
      expect = { stream: authority, version: own.version };
    }
    try {
      await appendSurely(ports.ledger, drafts, expect);
      return { kind: 'done' };
    } catch (error) {
      if (errorCode(error) !== 'version-conflict' || attempt >= RETRIES_MAX) throw error;
    }
  }
}
