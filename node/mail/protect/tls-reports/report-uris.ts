/** Where a domain wants reports on TLS: the record `_smtp._tls` (RFC 8460 §3). Pure. */
import { parseMailbox } from '#domain/formats/address/address.ts';

export type ReportUri =
  | { readonly kind: 'mail'; readonly address: string }
  | { readonly kind: 'https'; readonly url: string };

/** `records`: each with its strings joined. Empty: it wants none. */
export function reportUris(records: readonly string[]): readonly ReportUri[] {
  const [record, ...others] = records.filter((text) => /^v=TLSRPTv1\s*;/.test(text));
  if (record === undefined || others.length > 0) return [];
  const rua = /;\s*rua=([^;]*)/.exec(record)?.[1] ?? '';
  return rua.split(',').flatMap((uri) => uriIn(uri.trim()) ?? []);
}

function uriIn(text: string): ReportUri | null {
  if (!URL.canParse(text)) return null;
  const { protocol, pathname } = new URL(text);
  if (protocol === 'https:') return { kind: 'https', url: text };
  if (protocol !== 'mailto:') return null;
  try {
    const mailbox = parseMailbox(decodeURIComponent(pathname));
    return mailbox.ok ? { kind: 'mail', address: mailbox.address.text } : null;
  } catch {
    return null; // Wrongly encoded.
  }
}
