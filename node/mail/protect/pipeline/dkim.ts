/**
 * Whether a mail is what the domain of its sender signed (RFC 6376), as RFC 8823 §3.1 (6.) wants it of a challenge: by the very
 * domain of From, and with every field that somebody might act on.
 */
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';

const TXT = 16;
const DNS_MS = 10_000;

const COVERED = new Set(
  `from sender reply-to to cc subject date in-reply-to references message-id auto-submitted content-type
  content-transfer-encoding`.split(/\s+/),
);

/** Null: it is. Else why not, for operators. */
export async function dkimProblem(
  mail: Uint8Array,
  { header }: MimeEntity,
  from: string,
  fetch: Pick<FetchPort, 'askDns'>,
): Promise<string | null> {
  // A field that the mail has not is as good as signed: whoever adds one adds an unsigned one.
  const wanted = header.fields.map(({ key }) => key).filter((key) => COVERED.has(key));
  if (new Set(wanted).size !== wanted.length) return 'it has a field twice';
  const { dkimVerify } = await import('mailauth/lib/dkim/verify.js'); // Large, and few gateways need it.
  const { results } = await dkimVerify(Buffer.from(mail), {
    strict: true,
    resolver: async (name) => {
      const end = await fetch.askDns({ name, type: TXT, timeoutMs: DNS_MS });
      if (end.kind === 'ok') return end.records.map((text) => [Buffer.from(text).toString('latin1')]);
      throw new Error(end.detail);
    },
  });
  const domain = from.slice(from.lastIndexOf('@') + 1).toLowerCase();
  const own = results.filter(({ signingDomain }) => signingDomain?.toLowerCase() === domain);
  if (own.length === 0) return `it has no DKIM signature of ${domain}`;
  const good = own.filter(({ status }) => status.result === 'pass');
  if (good.length === 0)
    return `its DKIM signature is not good: ${own[0]?.status.comment ?? 'it does not fit'}`;
  const isWhole = good.some(({ signingHeaders }) => {
    const signed = new Set((signingHeaders?.keys ?? '').toLowerCase().split(/:\s*/));
    return wanted.every((key) => signed.has(key));
  });
  return isWhole ? null : 'its DKIM signature leaves out fields';
}
