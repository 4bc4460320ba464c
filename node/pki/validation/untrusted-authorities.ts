/**
 * Authorities that vouched for signed mail and that nobody here has decided on: who used each one, how often and since when,
 * for an operator to decide. Nothing becomes trusted by being here.
 *
 * Strangers write this, so that it is a small file of this gateway and not the log: one entry for an authority, AUTHORITIES_MAX
 * of them, and those that nobody uses any more are dropped.
 */

import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { z } from 'zod';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { Verdict } from '#domain/mail/verdict.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { isCa } from '#node/formats/crypto/x509/mail-usage.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';

export const AUTHORITIES_MAX = 50; // More than anybody reads; each is some KB with its certificate.
const CERTIFICATE_BYTES_MAX = 4096; // Those of public authorities have below 2 KB.
const ADDRESSES_MAX = 5; // Examples; how many mails there were is counted.
const ADDRESS_CHARS_MAX = 320;
const UNUSED_MS = 90 * DAY_MS; // Who writes once a quarter is still seen.
const SIGNERS_MAX = 2_000; // Partners whose authority is remembered from one mail to the next.
const WRITE_MS = 500; // Many mails are one write.

export const seenSchema = z.object({
  /** Of its certificate. */
  sha256: z.string(),
  der: z.string(),
  /** Signers, the latest first. */
  addresses: z.array(z.string()),
  mails: z.number().int().positive(),
  firstAtMs: z.number(),
  lastAtMs: z.number(),
});
export type SeenAuthority = z.infer<typeof seenSchema>;

const fileSchema = z.object({ v: z.literal(1), authorities: z.array(seenSchema) });

export interface AuthorityWatch {
  /** What the judge found: the signer's certificate, and the highest one above it, which is not trusted. */
  untrusted(signer: X509Certificate, authority: X509Certificate): void;
  /** A mail is through the line. */
  mail(verdict: Verdict): void;
  stop(): void;
}

export function watchAuthorities(
  layout: Pick<Layout, 'seenAuthorities'>,
  nowMs: () => number,
): AuthorityWatch {
  const seen = new Map(readSeenAuthorities(layout).map((item) => [item.sha256, item]));
  const authorityOf = new Map<string, X509Certificate>();
  let writing: NodeJS.Timeout | null = null;

  function write(): void {
    writing = null;
    const path = layout.seenAuthorities;
    try {
      mkdirSync(dirname(path), { recursive: true, mode: FOLDER_MODE });
      writeFileSync(`${path}.new`, JSON.stringify({ v: 1, authorities: [...seen.values()] }), {
        mode: FILE_MODE,
      });
      renameSync(`${path}.new`, path);
    } catch {
      // As on a full disk: mail goes on, and the next one of this kind writes it.
    }
  }

  return {
    untrusted(signer, authority) {
      if (authority === signer || !isCa(authority) || authority.der.length > CERTIFICATE_BYTES_MAX) return;
      if (authorityOf.size >= SIGNERS_MAX) authorityOf.clear();
      authorityOf.set(signer.sha256, authority);
    },
    mail({ problem, signer }) {
      const hasNoPath = problem === 'not-trusted' || problem === 'issuer-unavailable';
      const authority = hasNoPath && signer ? authorityOf.get(signer.fingerprint) : undefined;
      if (!authority || !signer) return;
      const atMs = nowMs();
      seen.set(authority.sha256, usedAgain(seen.get(authority.sha256), authority, signer.addresses[0], atMs));
      for (const { sha256, lastAtMs } of seen.values()) if (lastAtMs < atMs - UNUSED_MS) seen.delete(sha256);
      if (seen.size > AUTHORITIES_MAX) seen.delete(leastUsed([...seen.values()], authority.sha256));
      writing ??= setTimeout(write, WRITE_MS);
    },
    stop() {
      if (writing === null) return;
      clearTimeout(writing);
      write();
    },
  };
}

function usedAgain(
  before: SeenAuthority | undefined,
  { sha256, der }: X509Certificate,
  address: string | undefined,
  atMs: number,
): SeenAuthority {
  const others = (before?.addresses ?? []).filter((item) => item !== address);
  const latest = address === undefined ? [] : [address.slice(0, ADDRESS_CHARS_MAX)];
  return {
    sha256,
    der: toBase64Url(der),
    addresses: [...latest, ...others].slice(0, ADDRESSES_MAX),
    mails: (before?.mails ?? 0) + 1,
    firstAtMs: before?.firstAtMs ?? atMs,
    lastAtMs: atMs,
  };
}

/** Whoever makes an authority for each mail drives out his own, not one that partners use again and again. */
function leastUsed(all: readonly SeenAuthority[], newest: string): string {
  const others = all.filter(({ sha256 }) => sha256 !== newest);
  const [least] = others.sort((a, b) => a.mails - b.mails || a.lastAtMs - b.lastAtMs);
  return least?.sha256 ?? newest;
}

/** Empty where nothing was seen, or the file cannot be read. */
export function readSeenAuthorities({ seenAuthorities }: Pick<Layout, 'seenAuthorities'>): SeenAuthority[] {
  try {
    return fileSchema.parse(JSON.parse(readFileSync(seenAuthorities, 'utf8'))).authorities;
  } catch {
    return [];
  }
}
