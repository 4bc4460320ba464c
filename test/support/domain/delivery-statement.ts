/** A statement of delivery for tests, and the attachment that it names. */
import { hash } from 'node:crypto';
import type { ContentDigest, DeliveryStatement } from '#domain/mail/delivery-proof.ts';

export const CONTRACT = 'The contract is terminated as of 31 March.\n';

export const toDigest = (content: string): ContentDigest => ({
  sha256: hash('sha256', content),
  sizeBytes: Buffer.byteLength(content),
});

export function sampleStatement(
  atMs: number,
  message: Partial<DeliveryStatement['message']> = {},
): DeliveryStatement {
  const secondsAgo = (seconds: number): string => new Date(atMs - seconds * 1_000).toISOString();
  return {
    format: 'sealgate-proof-of-delivery',
    version: 1,
    message: {
      sender: 'alice@example.org',
      from: 'Alice Müller <alice@example.org>',
      subject: 'Notice of termination',
      messageId: '<4711@mail.example.org>',
      acceptedAt: secondsAgo(3),
      received: toDigest('the message as received'),
      handedOver: toDigest('the message as handed over'),
      texts: [{ type: 'text/plain', ...toDigest('Dear Bob') }],
      attachments: [{ name: 'termination.txt', ...toDigest(CONTRACT) }],
      unlistedParts: 0,
      ...message,
    },
    recipient: 'bob@partner.example',
    protection: {
      method: 'smime',
      keyFingerprints: [toDigest('key').sha256],
      signature: 'smime',
      isEncryptedBySender: false,
      hasLinkedFiles: false,
    },
    delivery: {
      kind: 'server',
      name: 'mx.partner.example',
      address: '192.0.2.25',
      role: 'mx',
      reply: '250 2.0.0 Ok: queued as 4F3A1',
      acceptedAt: secondsAgo(1),
      tls: { version: 'TLSv1.3', cipher: 'TLS_AES_256_GCM_SHA384', verification: 'dane' },
    },
    gateway: 'gateway.example.org',
    issuedAt: secondsAgo(0),
    isDemo: false,
  };
}
