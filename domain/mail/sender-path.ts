/**
 * A lenient parser for envelope sender addresses, as real servers write them.
 *
 * The address is used only as the destination of reports, never for lookups or encryption. It is therefore safe to
 * accept forms that the strict parser rejects as ambiguous: source routes, `%` and `!` in bounce addresses, misplaced
 * dots as issued by some mobile providers (kept in quotes, which is equivalent), and domains with an underscore or a
 * trailing dot.
 */
import { type AddressRefusal, canonicalDomain, parseMailbox } from '#domain/formats/address/address.ts';

type SenderPath =
  { readonly ok: true; readonly address: string } | { readonly ok: false; readonly reason: AddressRefusal };

const SOURCE_ROUTE = /^@[^:@,]+(?:,@[^:@,]+)*:/;
const ROUTED_LOCAL =
  /^[\w#$&'*+\-/=?^`{|}~%!\u0080-\u{10ffff}]+(?:\.[\w#$&'*+\-/=?^`{|}~%!\u0080-\u{10ffff}]+)*$/u;
const DOTTED_LOCAL = /^[\w#$&'*+\-/=?^`{|}~.]+$/;

/** RFC 5321 appendix C: a source route is accepted and ignored. */
export function stripSourceRoute(path: string): string {
  return path.replace(SOURCE_ROUTE, '');
}

/** `path` is the non-empty text between the angle brackets. */
export function parseSenderPath(path: string): SenderPath {
  const text = stripSourceRoute(path);
  const strict = parseMailbox(text);
  if (strict.ok) return { ok: true, address: strict.address.text };
  const at = text.lastIndexOf('@');
  const domain = parseLenientDomain(text.slice(at + 1));
  if (at < 1 || domain === null) return strict;
  const local = text.slice(0, at);
  // The strict parser checks everything else: length, invisible characters and encoded words.
  const safeLocal = DOTTED_LOCAL.test(local) ? `"${local}"` : local.replace(/[%!]/g, '_');
  const result = parseMailbox(`${safeLocal}@${domain.safe}`);
  if (!result.ok) return result;
  const localPart = ROUTED_LOCAL.test(local) ? local : result.address.local;
  return { ok: true, address: `${localPart}@${domain.text}` };
}

/** `safe` is a substitute of the same length that the strict parser accepts. */
function parseLenientDomain(text: string): { text: string; safe: string } | null {
  const name = text.replace(/\.$/, '');
  const safe = canonicalDomain(name.replaceAll('_', 'x'));
  if (safe === null) return null;
  const domain = name.includes('_') ? name.toLowerCase() : safe;
  return /^[\x21-\x7e]+$/.test(domain) ? { text: domain, safe } : null;
}
