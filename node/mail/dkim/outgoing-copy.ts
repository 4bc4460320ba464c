/**
 * The last step before the queue: prepends the fields that sign or seal the exact bytes to be sent.
 *
 * - Outgoing mail from a user, the mail server or the gateway itself gets a DKIM signature for the From domain.
 * - Incoming mail gets the check results and an ARC seal; only the seal if it is forwarded to an external recipient.
 *
 * DKIM signatures that the internal mail server made for the same domain are removed unless the message is unmodified.
 * Protecting a message breaks them, and spam filters penalise broken signatures.
 */

import { parseAddressField } from '#domain/formats/address/address-list.ts';
import { fieldsNamed, type Header, type HeaderField } from '#domain/formats/mime/header.ts';
import type { AuthenticationResults } from '#domain/policy/mail-authentication.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { QueueCopy } from '#node/storage/queue/queue-writer.ts';
import { createSealedScratch } from '#node/storage/spool/sealed-scratch.ts';
import { buildArcFields } from './arc-seal.ts';
import { findForgedResults } from './forged-results.ts';
import { withoutInternalHosts } from './internal-hosts.ts';
import { headerBytes, type MailParts, splitMessage, withFields } from './mail-parts.ts';
import { selectSignedFields, unsignedField, withSignature } from './signed-fields.ts';
import {
  type MailSigning,
  nearestSigningDomain,
  type Signer,
  type SigningKey,
  signWithDkimKey,
} from './signing-key.ts';
import { type StoredParts, storeBody } from './stored-body.ts';
import { type CreateScratch, type OutgoingMessage, toTransportForm } from './transport-form.ts';

const NO_BYTES = new Uint8Array();

export interface OutgoingCopy extends QueueCopy {
  /**
   * The author as authenticated by the connection: a user of this mail domain, the mail server of these domains, or the
   * gateway itself.
   */
  readonly writtenBy?:
    | { readonly domain: string }
    | { readonly serverOf: readonly string[] }
    | 'gateway'
    | null;
  /** The message leaves unmodified. */
  readonly untouched?: boolean;
  /** The check results of an incoming message; null if it was not checked. */
  readonly authResults?: AuthenticationResults | null;
  /** Messages to queue once the next hop has accepted this one. */
  readonly followedBy?: readonly OutgoingCopy[];
}

export interface SigningPorts {
  readonly keys: Pick<KeysPort, 'sign'>;
  readonly hostname: string;
  /** Folder for data that is too large for memory. */
  readonly scratch: string;
  /** The setting `protect.hideInternalHosts`. */
  readonly hidesInternalHosts?: boolean | undefined;
}

/** Returns the copy unchanged if there is nothing to add or remove. Its chunks may come from `createScratch`. */
export async function signOrSealCopy(
  copy: OutgoingCopy,
  signing: MailSigning,
  ports: SigningPorts,
  createScratch: CreateScratch = () => createSealedScratch(ports.scratch),
): Promise<QueueCopy> {
  const { header, writtenBy, authResults } = copy;
  const shouldSign =
    header.zone === 'outside' && writtenBy != null && Object.keys(signing.signers).length > 0;
  const stripsForgedResults =
    header.zone === 'inside' && authResults !== undefined && signing.checks.listeners.length > 0;
  const hidesHosts = ports.hidesInternalHosts && header.zone === 'outside' && !header.webmail;
  if (!shouldSign && !stripsForgedResults && !authResults && !hidesHosts) return copy;
  const { raw, parts: original } = splitMessage(copy.chunks);
  if (!original) return { header, chunks: raw };
  const parts = hidesHosts ? withoutInternalHosts(original, ports.hostname) : original;
  if (!shouldSign && (stripsForgedResults || authResults))
    return addArcSeal(copy, parts, signing, ports, createScratch);
  const domain = shouldSign ? chooseSigningDomain(copy, parts.header, signing) : null;
  if (domain === null) return { header, chunks: serialise(NO_BYTES, parts) };
  const message = { header, parts: storeBody(parts, createScratch()) };
  // An existing signature that is kept must remain valid.
  const isSigned = copy.untouched && fieldsNamed(parts.header, 'dkim-signature').length > 0;
  const outgoing = isSigned ? message : toTransportForm(message, createScratch);
  return addDkimSignatures(copy, outgoing, domain, signing, ports);
}

function* serialise(fields: Uint8Array, { header, separator, body }: MailParts): Generator<Uint8Array> {
  yield Buffer.concat([fields, headerBytes(header), separator]);
  yield* body;
}

/** The mail domain to sign for; null if none is entitled to sign or it has no keys. */
function chooseSigningDomain(
  { writtenBy }: OutgoingCopy,
  header: Header,
  signing: MailSigning,
): string | null {
  const from = getFromDomain(header);
  if (from === null || !writtenBy) return null;
  if (writtenBy === 'gateway') return nearestSigningDomain(from, signing);
  if ('serverOf' in writtenBy) {
    const domain = nearestSigningDomain(from, signing);
    return domain !== null && writtenBy.serverOf.includes(domain) ? domain : null;
  }
  return from === writtenBy.domain && Object.hasOwn(signing.signers, from) ? from : null;
}

async function addDkimSignatures(
  { untouched }: OutgoingCopy,
  { header, parts }: OutgoingMessage,
  domain: string,
  { signers }: MailSigning,
  { keys }: SigningPorts,
): Promise<QueueCopy> {
  const isStaleSignature = (field: HeaderField): boolean =>
    field.key === 'dkim-signature' && hasSigningDomain(field, domain);
  const message = untouched
    ? parts
    : withFields(parts, (field) => (isStaleSignature(field) ? NO_BYTES : field.raw));
  const fields = await buildDkimFields(message, domain, signers[domain] ?? [], keys, Date.now());
  return { header, chunks: serialise(fields, message) };
}

async function addArcSeal(
  { header, authResults }: OutgoingCopy,
  parts: MailParts,
  signing: MailSigning,
  { keys, hostname }: SigningPorts,
  createScratch: CreateScratch,
): Promise<QueueCopy> {
  const { envelope, zone } = header;
  const forged = new Set(zone === 'inside' ? findForgedResults(parts.header, hostname) : []);
  const message = withFields(parts, (field) => (forged.has(field) ? NO_BYTES : field.raw));
  if (!authResults) return { header, chunks: serialise(NO_BYTES, message) };
  const { results, chain } = authResults;
  const resultsField =
    zone === 'inside' ? Buffer.from(`Authentication-Results: ${results}\r\n`, 'latin1') : NO_BYTES;
  const signer = chooseSealer(signing, envelope.recipients[0]?.address ?? '');
  if (!signer || !chain) return { header, chunks: serialise(resultsField, message) };
  const stored = storeBody(message, createScratch());
  const seal = await buildArcFields(stored, signer, { results, chain }, keys, Date.now());
  return { header, chunks: serialise(Buffer.concat([seal ?? NO_BYTES, resultsField]), stored) };
}

/** Seals with RSA, which every ARC verifier supports. */
function chooseSealer({ checks, signers }: MailSigning, recipient: string): Signer | null {
  if (!checks.seals) return null;
  const domain = checks.sealer ?? recipient.slice(recipient.lastIndexOf('@') + 1).toLowerCase();
  const key = signers[domain]?.find(({ algorithm }) => algorithm === 'rsa-sha256');
  return key ? { domain, key } : null;
}

/** Returns null unless From has exactly one domain. */
function getFromDomain(header: Header): string | null {
  const [field, ...others] = fieldsNamed(header, 'from');
  if (!field || others.length > 0) return null;
  const list = parseAddressField(field);
  if (!list.ok) return null;
  const domains = new Set(list.mailboxes.map(({ address }) => address.domain));
  const [domain = null] = domains;
  return domains.size === 1 ? domain : null;
}

const hasSigningDomain = ({ value }: HeaderField, domain: string): boolean =>
  /(?:^|;)\s*d\s*=\s*([^;\s]+)/.exec(value)?.[1]?.toLowerCase() === domain;

/** One DKIM-Signature field (RFC 6376) per key of the domain: RSA, which every verifier supports, and Ed25519 (RFC 8463). */
async function buildDkimFields(
  message: StoredParts,
  domain: string,
  signers: readonly SigningKey[],
  keys: Pick<KeysPort, 'sign'>,
  nowMs: number,
): Promise<Buffer> {
  const hash = message.hashBody();
  const { names, text } = selectSignedFields(message.header);
  const result = await Promise.all(
    signers.map(async (key) => {
      const field =
        `DKIM-Signature: v=1; a=${key.algorithm}; c=relaxed/relaxed; d=${domain};\r\n` +
        `\ts=${key.selector}; t=${Math.floor(nowMs / 1000)};\r\n\th=${names};\r\n\tbh=${hash};\r\n\tb=`;
      return withSignature(field, await signWithDkimKey(keys, key, text + unsignedField(field)));
    }),
  );
  return Buffer.from(result.join(''), 'latin1');
}
