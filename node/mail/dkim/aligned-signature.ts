/**
 * Finds a valid DKIM signature by which the From domain vouches for a whole message. `Authentication-Results` fields are never
 * consulted, and the settings for incoming checks do not apply.
 *
 * The signing domain must be the From domain or a parent of it. A subdomain, which DMARC's relaxed alignment allows, is often
 * delegated to a mailing service.
 */
import { canonicalDomain, getDomain } from '#domain/formats/address/address.ts';
import { fieldsNamed } from '#domain/formats/mime/header.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { DkimFault } from '#domain/pki/partners/first-use.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { createLimitedResolver } from './limited-resolver.ts';

const PREAMBLE_BYTES_MAX = 200; // One sentence for old clients, and the first delimiter.
const EPILOGUE_BYTES_MAX = 100; // The last delimiter.

export type AlignedSignature = { readonly signingDomain: string } | { readonly fault: DkimFault };

/** The fields of the library's results that its types omit. */
interface SignatureResult {
  readonly signingDomain?: string;
  readonly status: { readonly result: string; readonly testing?: boolean };
  readonly canonBodyLengthLimited?: boolean;
  readonly signingHeaders?: { readonly keys: string };
}

/** `from` is the message's only From address. The library rejects a signature that does not cover that field. */
export async function findAlignedSignature(
  { octets, entity }: { readonly octets: Octets; readonly entity: MimeEntity },
  from: string,
  fetch: Pick<FetchPort, 'resolveRecords'>,
): Promise<AlignedSignature> {
  if (fieldsNamed(entity.header, 'dkim-signature').length === 0) return { fault: 'dkim-missing' };
  const { verifySignatures } = await import('./verify-signatures.ts');
  const resolver = createLimitedResolver(fetch).resolve as never;
  const verified = await verifySignatures(octets.chunks(), { resolver }).catch(() => null);
  if (verified === null) return { fault: 'dkim-failed' };
  const aligned = (verified.results as readonly SignatureResult[]).flatMap((result) => {
    const signingDomain = canonicalDomain(result.signingDomain ?? '');
    return signingDomain && `.${getDomain(from)}`.endsWith(`.${signingDomain}`)
      ? [{ ...result, signingDomain }]
      : [];
  });
  if (aligned.length === 0) return { fault: 'dkim-not-aligned' };
  // RFC 6376 §3.6.1: a signature by a key in testing mode is ignored.
  const valid = aligned.filter(({ status }) => status.result === 'pass' && !status.testing);
  const complete = valid.find(
    (result) => !result.canonBodyLengthLimited && protectsStructure(result, entity),
  );
  if (complete) return { signingDomain: complete.signingDomain };
  if (valid.length > 0) return { fault: 'dkim-partial' };
  return {
    fault: aligned.some(({ status }) => status.result === 'temperror') ? 'dkim-unavailable' : 'dkim-failed',
  };
}

/**
 * Many signers omit Content-Type. With another boundary in it, an attacker's message that the sender has forwarded or quoted would
 * pass for the sender's own, so the parts must then fill the body.
 */
function protectsStructure({ signingHeaders }: SignatureResult, entity: MimeEntity): boolean {
  if (fieldsNamed(entity.header, 'content-type').length > 1) return false;
  if (/(?:^|:)\s*content-type\s*(?::|$)/i.test(signingHeaders?.keys ?? '')) return true;
  const first = entity.children[0];
  const last = entity.children.at(-1);
  if (!first || !last) return true;
  return first.start - entity.bodyStart <= PREAMBLE_BYTES_MAX && entity.end - last.end <= EPILOGUE_BYTES_MAX;
}
