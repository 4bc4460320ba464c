/** Authenticates an ACME challenge message by its DKIM signature. */

import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { DecryptedMail } from '#domain/mail/stages.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { createFetchClient } from '#node/platform/fetch/client.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';

const DNS_TYPE_TXT = 16;
const DNS_TIMEOUT_MS = 10_000;
const REQUIRED_FIELDS = new Set(
  `from sender reply-to to cc subject date in-reply-to references message-id auto-submitted content-type
  content-transfer-encoding`.split(/\s+/),
);

export async function checkDkim(
  message: DecryptedMail,
  from: string,
  ports: PipelinePorts,
): Promise<string | null> {
  const fetch = createFetchClient(ports.settings.layout);
  try {
    return await findDkimProblem(Buffer.concat([...message.octets.chunks()]), message.entity, from, fetch);
  } finally {
    fetch.close();
  }
}

/**
 * Checks the DKIM signature (RFC 6376) as RFC 8823 §3.1, item 6, requires: made by exactly the From domain, and
 * covering every relevant field. Returns null if it passes, otherwise the reason for operators.
 */
async function findDkimProblem(
  message: Uint8Array,
  { header }: MimeEntity,
  from: string,
  fetch: Pick<FetchPort, 'lookUpDns'>,
): Promise<string | null> {
  // Absent fields need not be signed: an added one would be detected as unsigned.
  const fieldsToCover = header.fields.map(({ key }) => key).filter((key) => REQUIRED_FIELDS.has(key));
  if (new Set(fieldsToCover).size !== fieldsToCover.length) return 'it has a duplicate header field';
  const { dkimVerify } = await import('mailauth/lib/dkim/verify.js'); // Large, and rarely needed.
  const { results } = await dkimVerify(Buffer.from(message), {
    strict: true,
    resolver: async (name) => {
      const result = await fetch.lookUpDns({ name, type: DNS_TYPE_TXT, timeoutMs: DNS_TIMEOUT_MS });
      if (result.kind === 'ok') return result.records.map((text) => [Buffer.from(text).toString('latin1')]);
      throw new Error(result.detail);
    },
  });
  const domain = from.slice(from.lastIndexOf('@') + 1).toLowerCase();
  const aligned = results.filter(({ signingDomain }) => signingDomain?.toLowerCase() === domain);
  if (aligned.length === 0) return `it has no DKIM signature from ${domain}`;
  const passing = aligned.filter(({ status }) => status.result === 'pass');
  if (passing.length === 0)
    return `its DKIM signature is invalid: ${aligned[0]?.status.comment ?? 'it does not verify'}`;
  const coversAll = passing.some(({ signingHeaders }) => {
    const signed = new Set((signingHeaders?.keys ?? '').toLowerCase().split(/:\s*/));
    return fieldsToCover.every((key) => signed.has(key));
  });
  return coversAll ? null : 'its DKIM signature does not cover all required fields';
}
