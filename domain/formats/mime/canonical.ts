/**
 * Prepares a body for signing (RFC 8551 §3.1, RFC 3156 §3), so that it passes through any relay unchanged.
 *
 * 8bit and binary leaves become quoted-printable or base64, line endings become CRLF, and long lines are encoded.
 * Delimiters and parts that need no change are preserved byte for byte. Content covered by another signature or by
 * encryption is never modified; `sevenBit` reports whether the result is 7-bit regardless. Nothing is buffered: each
 * call of `body` streams the content again.
 */
import { Buffer } from 'node:buffer';
import { isFile } from './attachment.ts';
import { decodeBase64, encodeBase64 } from './base64.ts';
import { isStrippedInTransit } from './field-classes.ts';
import { inspectForTransport, isSevenBit, type TransportFindings } from './findings.ts';
import { endsWithCrlf, lineEndsToCrlf } from './line-ends.ts';
import { normaliseField } from './normalise-field.ts';
import type { Octets } from './octets.ts';
import { decodeQuotedPrintable, encodeQuotedPrintable } from './quoted-printable.ts';
import { contentFields, isContentField } from './split-header.ts';
import { guessTextCharset } from './stray-text.ts';
import { asciiBytes, latin1Text, totalByteLength } from './text.ts';
import type { MimeEntity } from './tree.ts';

interface PreparedBody {
  /** The body's new Content-Transfer-Encoding, or null if it is unchanged. */
  readonly encoding: 'quoted-printable' | 'base64' | '7bit' | null;
  /** The charset to declare for a text that needs one but has none; otherwise null. */
  readonly charset: string | null;
  readonly sevenBit: boolean;
  /** No change was needed: `body` returns the original bytes. */
  readonly unchanged: boolean;
  body(): Iterable<Uint8Array>;
  /** The size of `body`. Reads only the parts that are converted. */
  sizeBytes(): number;
}

/** OpenPGP text signatures do not cover trailing white space, so lines that have it are encoded (RFC 3156 §5). */
export type SigningPurpose = 'smime' | 'openpgp';

export function prepareForSigning(octets: Octets, entity: MimeEntity, purpose: SigningPurpose): PreparedBody {
  const plan = planBody({ octets, purpose }, entity);
  const steps = plan.steps ?? [copyStep(entity.bodyStart, entity.end)];
  return {
    encoding: plan.encoding,
    charset: plan.charset ?? null,
    sevenBit: plan.sevenBit,
    unchanged: plan.steps === null,
    body: () => runSteps(octets, steps),
    sizeBytes: () => steps.reduce((sum, step) => sum + sizeOfStep(octets, step), 0),
  };
}

type Transform = 'none' | 'ascii' | 'crlf' | 'to-quoted-printable' | 'to-base64';
type Step =
  | { readonly bytes: Uint8Array }
  | {
      readonly start: number;
      readonly end: number;
      /** The transfer encoding to decode before the transforms; empty for none. */
      readonly decode: string;
      readonly transforms: readonly Transform[];
    };

/** `steps` is null if the original bytes are kept. */
interface Plan {
  readonly steps: readonly Step[] | null;
  readonly encoding: PreparedBody['encoding'];
  readonly charset?: string | null;
  readonly sevenBit: boolean;
}
interface Context {
  readonly octets: Octets;
  readonly purpose: SigningPurpose;
}

const copyStep = (start: number, end: number): Step => ({ start, end, decode: '', transforms: [] });

function sizeOfStep(octets: Octets, step: Step): number {
  const isCopy = 'start' in step && step.decode === '' && step.transforms.length === 0;
  return isCopy ? step.end - step.start : totalByteLength(runSteps(octets, [step]));
}

function* runSteps(octets: Octets, steps: readonly Step[]): Generator<Uint8Array> {
  for (const step of steps) {
    if ('bytes' in step) {
      yield step.bytes;
      continue;
    }
    let chunks: Iterable<Uint8Array> = octets.chunks(step.start, step.end);
    if (step.decode === 'base64') chunks = decodeBase64(chunks);
    if (step.decode === 'quoted-printable') chunks = decodeQuotedPrintable(chunks);
    for (const transform of step.transforms) {
      if (transform === 'ascii') chunks = replaceNonAscii(chunks);
      if (transform === 'crlf') chunks = lineEndsToCrlf(chunks);
      if (transform === 'to-quoted-printable') chunks = encodeQuotedPrintable(chunks);
      if (transform === 'to-base64') chunks = encodeBase64(chunks);
    }
    yield* chunks;
  }
}

function planBody(context: Context, entity: MimeEntity): Plan {
  const type = entity.contentType.value;
  // Signed or encrypted by someone else, so no byte may change.
  if (type === 'multipart/signed' || type === 'multipart/encrypted') return planUntouched(context, entity);
  if (entity.children.length === 0) return planLeaf(context, entity);
  return planComposite(context, entity);
}

function planUntouched({ octets }: Context, entity: MimeEntity): Plan {
  const findings = inspectForTransport(octets.chunks(entity.bodyStart, entity.end));
  return { steps: null, encoding: null, sevenBit: isSevenBit(findings) };
}

function planLeaf({ octets, purpose }: Context, entity: MimeEntity): Plan {
  const findings = inspectForTransport(octets.chunks(entity.bodyStart, entity.end));
  const type = entity.contentType.value;
  const hasStrayBytes = entity.encoding === 'base64' && findings.highOctets > 0;
  // Either mislabelled plain text, or base64 with a footer, whose 8-bit bytes decoders skip (RFC 2045 §6.8).
  const oldEncoding = hasStrayBytes && !startsAsBase64(octets, entity) ? '8bit' : entity.encoding;
  if (hasStrayBytes && oldEncoding === 'base64' && !findings.hasLongLine && !findings.hasNul) {
    const step: Step = {
      start: entity.bodyStart,
      end: entity.end,
      decode: '',
      transforms: ['ascii', 'crlf'],
    };
    return { steps: [step], encoding: null, sevenBit: true };
  }
  const sevenBit = isSevenBit(findings);
  // Unencoded text with a line that a relay may alter.
  const isAtRisk =
    type.startsWith('text/') &&
    isIdentity(oldEncoding) &&
    (findings.hasFromLine || (purpose === 'openpgp' && findings.hasTrailingSpace));
  const isEightBit = oldEncoding === '8bit' || oldEncoding === 'binary';
  const lacksFinalCrlf = isEightBit && findings.sizeBytes > 0 && isUnterminatedFile(octets, entity);
  if (sevenBit && !isAtRisk && !lacksFinalCrlf)
    return { steps: null, encoding: isEightBit ? '7bit' : null, sevenBit };
  const isKnownEncoding =
    isIdentity(oldEncoding) || oldEncoding === 'base64' || oldEncoding === 'quoted-printable';
  // RFC 2046 §5.2: only message/rfc822 and message/global may be other than 7-bit, and no message type may be encoded.
  if (!isKnownEncoding || type.startsWith('message/') || type.startsWith('multipart/')) {
    return { steps: null, encoding: null, sevenBit };
  }
  return planEncoding(octets, entity, { oldEncoding, findings, lacksFinalCrlf });
}

/** Whether a file ends the message without a line end. DATA would add one, and so change the file. */
const isUnterminatedFile = (octets: Octets, entity: MimeEntity): boolean =>
  entity.end === octets.sizeBytes && isFile(entity) && !endsWithCrlf(octets, entity.end);

interface LeafFacts {
  /** The declared transfer encoding, unless the body is evidently mislabelled. */
  readonly oldEncoding: string;
  readonly findings: TransportFindings;
  readonly lacksFinalCrlf: boolean;
}

/** Converts a leaf that cannot be sent as it is. */
function planEncoding(
  octets: Octets,
  entity: MimeEntity,
  { oldEncoding, findings, lacksFinalCrlf }: LeafFacts,
): Plan {
  const isText = entity.contentType.value.startsWith('text/');
  // A file's line endings are part of its content.
  const keepsLineEndings =
    isFile(entity) && (!isIdentity(oldEncoding) || findings.hasBareLineEnd || lacksFinalCrlf);
  const encoding =
    keepsLineEndings && isIdentity(oldEncoding) ? 'base64' : chooseEncoding(oldEncoding, findings, isText);
  const transforms: Transform[] = isText && !findings.hasNul && !keepsLineEndings ? ['crlf'] : [];
  if (encoding !== '7bit') transforms.push(encoding === 'base64' ? 'to-base64' : 'to-quoted-printable');
  const step: Step = { start: entity.bodyStart, end: entity.end, decode: oldEncoding, transforms };
  const lacksCharset = /^(?:us-ascii)?$/i.test(entity.contentType.parameters.get('charset') ?? '');
  const charset =
    isText && lacksCharset && findings.highOctets > 0 && isIdentity(oldEncoding)
      ? guessTextCharset(octets.chunks(entity.bodyStart, entity.end))
      : null;
  return { steps: [step], encoding, charset, sevenBit: true };
}

/** A long line of base64, or a short one with padding. */
const BASE64_START = /^\s*(?:[A-Za-z0-9+/]{60}|[A-Za-z0-9+/]{2,}==?\r?\n)/;
const BASE64_START_OCTETS = 100;
const ASCII_MAX = 0x7f;
const QUESTION_MARK = 0x3f;

const startsAsBase64 = (octets: Octets, { bodyStart, end }: MimeEntity): boolean =>
  BASE64_START.test(latin1Text(octets.slice(bodyStart, Math.min(bodyStart + BASE64_START_OCTETS, end))));

function* replaceNonAscii(chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
  for (const chunk of chunks) yield chunk.map((octet) => (octet > ASCII_MAX ? QUESTION_MARK : octet));
}

const isIdentity = (encoding: string): boolean => /^(?:7bit|8bit|binary)$/.test(encoding);

function chooseEncoding(
  oldEncoding: string,
  findings: TransportFindings,
  isText: boolean,
): 'quoted-printable' | 'base64' | '7bit' {
  if (!isIdentity(oldEncoding)) return oldEncoding === 'base64' ? 'base64' : 'quoted-printable';
  if (!isText || findings.hasNul) return 'base64';
  const onlyLineEnds = findings.highOctets === 0 && !findings.hasLongLine && !findings.hasFromLine;
  if (onlyLineEnds && !findings.hasTrailingSpace) return '7bit';
  // Quoted-printable adds two octets per 8-bit octet; base64 adds one for every three octets.
  return findings.highOctets * 6 > findings.sizeBytes ? 'base64' : 'quoted-printable';
}

function planComposite(context: Context, entity: MimeEntity): Plan {
  const steps: Step[] = [];
  let changed = false;
  let sevenBit = true;
  let offset = entity.bodyStart;
  const addGap = (kind: GapKind, to: number): void => {
    const part = planGap(context.octets, kind, offset, to);
    changed ||= part.changed;
    sevenBit &&= part.sevenBit;
    steps.push(...part.steps);
    offset = to;
  };
  const isMultipart = entity.contentType.value.startsWith('multipart/');
  if (isMultipart) addGap('preamble', entity.preambleEnd);
  for (const child of entity.children) {
    addGap('delimiter', child.start);
    const plan = planBody(context, child);
    const header = planHeader(context.octets, child, plan, isMultipart);
    steps.push(...header.steps, ...(plan.steps ?? [copyStep(child.bodyStart, child.end)]));
    changed ||= header.changed || plan.steps !== null;
    sevenBit &&= header.sevenBit && plan.sevenBit;
    offset = child.end;
  }
  addGap('delimiter', entity.epilogueStart);
  addGap('epilogue', entity.end);
  const hasEncodingLabel = entity.encoding !== '7bit'; // RFC 2045 §6.4: a 7-bit multipart needs no other label.
  return { steps: changed ? steps : null, encoding: hasEncodingLabel && sevenBit ? '7bit' : null, sevenBit };
}

/** The plan for the bytes between two bodies: a gap or a part's header. */
interface FramingPlan {
  readonly steps: readonly Step[];
  readonly changed: boolean;
  readonly sevenBit: boolean;
}

type GapKind = 'preamble' | 'delimiter' | 'epilogue';

/** A preamble and an epilogue have no transfer encoding, so non-7-bit text is escaped in place. */
function planGap(octets: Octets, kind: GapKind, start: number, end: number): FramingPlan {
  if (end <= start) return { steps: [], changed: false, sevenBit: true };
  const findings = inspectForTransport(octets.chunks(start, end));
  if (isSevenBit(findings)) return { steps: [copyStep(start, end)], changed: false, sevenBit: true };
  if (kind !== 'delimiter') {
    const escaped: Step = { start, end, decode: '', transforms: ['crlf', 'to-quoted-printable'] };
    return { steps: [escaped], changed: true, sevenBit: true };
  }
  const step: Step = { start, end, decode: '', transforms: ['crlf'] };
  return { steps: [step], changed: true, sevenBit: findings.highOctets === 0 && !findings.hasNul };
}

/**
 * Plans a part's header and the empty line after it, converting fields to ASCII where necessary. Inside a multipart
 * only Content fields have meaning (RFC 2046 §5.1), so fields that filters would strip, breaking the signature, are
 * removed.
 */
function planHeader(octets: Octets, child: MimeEntity, plan: Plan, inMultipart: boolean): FramingPlan {
  const { encoding, charset = null } = plan;
  const original = octets.slice(child.start, child.bodyStart);
  const unchanged =
    isSevenBit(inspectForTransport([original])) &&
    (child.bodyStart > child.headerEnd || child.end === child.headerEnd);
  const { fields } = child.header;
  const retainedFields = inMultipart ? fields.filter((field) => !isStrippedInTransit(field.key)) : fields;
  if (encoding === null && unchanged && retainedFields.length === fields.length) {
    return { steps: [copyStep(child.start, child.bodyStart)], changed: false, sevenBit: true };
  }
  const others = retainedFields
    .filter((field) => !isContentField(field))
    .map((field) => normaliseField(field));
  const bytes = Buffer.concat([...others, contentFields(child, encoding, charset), asciiBytes('\r\n')]);
  return { steps: [{ bytes }], changed: true, sevenBit: isSevenBit(inspectForTransport([bytes])) };
}
