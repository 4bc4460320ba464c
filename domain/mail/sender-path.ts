/**
 * The address in an envelope's sender, as real servers write it.
 *
 * Nothing is looked up or encrypted by it: it is where a report would go. So forms are taken that the strict parser
 * refuses because two programs could read them differently: source routes (RFC 5321 appendix C: accepted, and ignored),
 * `%` and `!` of bounce addresses, dots at odd places as some mobile providers give them out (kept in quotes, which says
 * the same), domains with an underscore or a dot at their end.
 */
import { type AddressRefusal, canonicalDomain, parseMailbox } from '#domain/formats/address/address.ts';

type SenderPath =
  | { readonly ok: true; readonly address: string }
  | { readonly ok: false; readonly reason: AddressRefusal };

const SOURCE_ROUTE = /^@[^:@,]+(?:,@[^:@,]+)*:/;
const ROUTED_LOCAL =
  /^[\w#$&'*+\-/=?^`{|}~%!\u0080-\u{10ffff}]+(?:\.[\w#$&'*+\-/=?^`{|}~%!\u0080-\u{10ffff}]+)*$/u;
const DOTTED_LOCAL = /^[\w#$&'*+\-/=?^`{|}~.]+$/;

/** RFC 5321 appendix C: the hosts in front of an address are accepted and ignored. */
export function withoutRoute(path: string): string {
  return path.replace(SOURCE_ROUTE, '');
}

/** `path` is what stands in the angle brackets, not empty. */
export function parseSenderPath(path: string): SenderPath {
  const text = withoutRoute(path);
  const strict = parseMailbox(text);
  if (strict.ok) return { ok: true, address: strict.address.text };
  const at = text.lastIndexOf('@');
  const domain = domainOf(text.slice(at + 1));
  if (at < 1 || domain === null) return strict;
  const local = text.slice(0, at);
  // The strict parser judges all the rest: length, invisible characters, encoded words.
  const result = parseMailbox(
    `${DOTTED_LOCAL.test(local) ? `"${local}"` : local.replace(/[%!]/g, '_')}@${domain.safe}`,
  );
  if (!result.ok) return result;
  const written = ROUTED_LOCAL.test(local) ? local : result.address.local;
  return { ok: true, address: `${written}@${domain.text}` };
}

/** `safe`: of the same length, for the strict parser. */
function domainOf(text: string): { text: string; safe: string } | null {
  const name = text.replace(/\.$/, '');
  const safe = canonicalDomain(name.replaceAll('_', 'x'));
  if (safe === null) return null;
  const domain = name.includes('_') ? name.toLowerCase() : safe;
  return /^[\x21-\x7e]+$/.test(domain) ? { text: domain, safe } : null;
}
