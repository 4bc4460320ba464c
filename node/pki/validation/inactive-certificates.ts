/**
 * Keeps signers' certificates whose CA is not trusted, so that they can be used as soon as it is. Until then they have no effect.
 *
 * Outsiders control this data, so it is a bounded local file rather than part of the log. An entry is replaced only by a
 * certificate from the same CAs, and a flood cannot evict one that was seen recently.
 */

import { hash } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { z } from 'zod';
import { addressKey } from '#domain/formats/address/address.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import type { ReadModels } from '#projections/read-models.ts';

export const INACTIVE_MAX = 5_000;
export const PER_CHAIN_MAX = 2_000; // So that one CA cannot fill the file.
const ENTRY_CHARS_MAX = 20_000; // A chain of four public certificates takes half of that.
const TOTAL_CHARS_MAX = 30_000_000;
const EVICTION_GRACE_MS = 14 * DAY_MS; // Time enough to review a pending CA.
const UNUSED_TTL_MS = 90 * DAY_MS; // As long as a pending CA is listed.

export const inactiveCertificateSchema = z.object({
  address: z.string(),
  sha256: z.string(),
  /** The certificate to encrypt to. All certificates are DER in base64url. */
  certificate: z.string(),
  /** The CAs above it, lowest first. Their signatures have been verified. */
  issuers: z.array(z.string()),
  notBeforeMs: z.number(),
  notAfterMs: z.number(),
  /** The SMIMECapabilities, and the certificate from the same CA that signed them. */
  announced: z
    .object({
      signer: z.string(),
      signedAtMs: z.number(),
      capabilities: z.array(z.object({ oid: z.string(), parameters: z.string().nullable() })),
    })
    .nullable(),
  /** The audit reason for the import, which names the message. */
  reason: z.string(),
  lastAtMs: z.number(),
});
export type InactiveCertificate = z.infer<typeof inactiveCertificateSchema>;

const fileSchema = z.object({ v: z.literal(1), certificates: z.array(inactiveCertificateSchema) });

export const inactiveSummarySchema = inactiveCertificateSchema.pick({ sha256: true, lastAtMs: true });

type FileLayout = Pick<Layout, 'inactiveCertificates'>;

interface Slot {
  readonly entry: InactiveCertificate;
  /** Identifies the issuers. */
  readonly chain: string;
  readonly chars: number;
}

export class InactiveCertificates {
  readonly #layout: FileLayout;
  /** By address, then by chain. */
  readonly #slots = new Map<string, Map<string, Slot>>();
  /** Least recently seen first. */
  readonly #order = new Set<Slot>();
  readonly #perChain = new Map<string, number>();
  #chars = 0;
  #isChanged = false;

  constructor(layout: FileLayout) {
    this.#layout = layout;
    for (const entry of readInactiveCertificates(layout)) this.#add(createSlot(entry));
    this.#isChanged = false;
  }

  /** Returns false if there is no room. */
  add(entry: InactiveCertificate): boolean {
    const slot = createSlot(entry);
    if (slot.chars > ENTRY_CHARS_MAX) return false;
    const existing = this.#slots.get(addressKey(entry.address))?.get(slot.chain);
    if (existing) {
      // A replayed message must not bring back an older certificate.
      if (existing.entry.notBeforeMs > entry.notBeforeMs) return true;
      const isOlder = (entry.announced?.signedAtMs ?? 0) < (existing.entry.announced?.signedAtMs ?? 0);
      const updated = isOlder ? createSlot({ ...entry, announced: existing.entry.announced }) : slot;
      this.#remove(existing);
      this.#add(updated);
      return true;
    }
    const isChainFull = (): boolean => (this.#perChain.get(slot.chain) ?? 0) >= PER_CHAIN_MAX;
    const isFull = (): boolean =>
      this.#order.size >= INACTIVE_MAX || this.#chars + slot.chars > TOTAL_CHARS_MAX;
    for (const oldest of this.#order) {
      if (oldest.entry.lastAtMs > entry.lastAtMs - EVICTION_GRACE_MS || !(isFull() || isChainFull())) break;
      if (!isChainFull() || oldest.chain === slot.chain) this.#remove(oldest);
    }
    if (isFull() || isChainFull()) return false;
    this.#add(slot);
    return true;
  }

  findByAddress(address: string): InactiveCertificate[] {
    return [...(this.#slots.get(addressKey(address))?.values() ?? [])].map(({ entry }) => entry);
  }

  all(): InactiveCertificate[] {
    return [...this.#order].map(({ entry }) => entry);
  }

  remove(entry: InactiveCertificate): void {
    const slot = this.#slots.get(addressKey(entry.address))?.get(computeChainId(entry));
    if (slot?.entry === entry) this.#remove(slot);
  }

  /** Writes the file if anything has changed. */
  save(): void {
    if (!this.#isChanged) return;
    const path = this.#layout.inactiveCertificates;
    mkdirSync(dirname(path), { recursive: true, mode: FOLDER_MODE });
    replaceFile(path, formatInactiveCertificates(this.all()), FILE_MODE);
    this.#isChanged = false;
  }

  #add(slot: Slot): void {
    const address = addressKey(slot.entry.address);
    this.#slots.set(address, (this.#slots.get(address) ?? new Map<string, Slot>()).set(slot.chain, slot));
    this.#order.add(slot);
    this.#updateCounts(slot, 1);
  }

  #remove(slot: Slot): void {
    const address = addressKey(slot.entry.address);
    const slotsByChain = this.#slots.get(address);
    slotsByChain?.delete(slot.chain);
    if (slotsByChain?.size === 0) this.#slots.delete(address);
    this.#order.delete(slot);
    this.#updateCounts(slot, -1);
  }

  #updateCounts({ chain, chars }: Slot, sign: 1 | -1): void {
    const count = (this.#perChain.get(chain) ?? 0) + sign;
    if (count === 0) this.#perChain.delete(chain);
    else this.#perChain.set(chain, count);
    this.#chars += sign * chars;
    this.#isChanged = true;
  }
}

/** Without a verified issuer, a certificate stands alone: anyone can claim an issuer's name. */
const computeChainId = ({ issuers, sha256 }: InactiveCertificate): string =>
  issuers.length === 0 ? sha256 : hash('sha256', issuers.join());

const createSlot = (entry: InactiveCertificate): Slot => ({
  entry,
  chain: computeChainId(entry),
  chars: JSON.stringify(entry).length,
});

/** Whether the certificate has expired or is unused, or its address has been erased. */
export const isObsolete = (
  { address, notAfterMs, lastAtMs }: InactiveCertificate,
  erasures: Pick<ReadModels['erasures'], 'findLatest'>,
  nowMs: number,
): boolean =>
  notAfterMs < nowMs ||
  lastAtMs < nowMs - UNUSED_TTL_MS ||
  (erasures.findLatest(addressKey(address))?.atMs ?? 0) >= lastAtMs;

export const formatInactiveCertificates = (certificates: readonly InactiveCertificate[]): string =>
  JSON.stringify({ v: 1, certificates });

/** For other processes. `address` must be an `addressKey`. */
export const readInactiveSummaries = (
  layout: FileLayout,
  address: string,
): z.infer<typeof inactiveSummarySchema>[] =>
  readInactiveCertificates(layout)
    .filter((entry) => addressKey(entry.address) === address)
    .map(({ sha256, lastAtMs }) => ({ sha256, lastAtMs }));

/** Returns an empty list if the file is missing or unreadable. */
export function readInactiveCertificates({ inactiveCertificates }: FileLayout): InactiveCertificate[] {
  try {
    return fileSchema.parse(JSON.parse(readFileSync(inactiveCertificates, 'utf8'))).certificates;
  } catch {
    return [];
  }
}
