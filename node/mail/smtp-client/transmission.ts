/**
 * How one mail is put to one next hop: which ESMTP parameters, and whether this next hop can take it at all. Pure.
 *
 * What the mail line protected or passed through leaves byte for byte wherever the next hop takes it, since signatures, DKIM
 * and the promise of `no processing` depend on it. A next hop without SMTPUTF8, 8BITMIME or BINARYMIME could not get the mail:
 * for it raw UTF-8 in the header is encoded, and 8-bit or binary parts are. What a signature covers stays as it is; when the
 * next hop cannot take that, the mail is returned (5.6.3).
 */
import { domainToASCII } from 'node:url';
import type { SevenBitForm } from '#domain/formats/mime/seven-bit-form.ts';
import type { Envelope, EnvelopeRecipient } from '#domain/formats/smtp/envelope.ts';
import { type DeliveryResult, localResult } from './delivery-result.ts';
import type { EsmtpParameters } from './session.ts';

export interface NextHopOffer {
  readonly dsn: boolean;
  readonly eightBitMime: boolean;
  /** BINARYMIME and CHUNKING: one is of no use without the other (RFC 3030 §3). */
  readonly binaryMime: boolean;
  readonly smtpUtf8: boolean;
  readonly requireTls: boolean;
  /** 0: not announced. */
  readonly sizeBytesMax: number;
}

/** What has to be known of the content; found lazily, since it costs a pass over the mail. */
export interface ContentFacts {
  readonly sizeBytes: number;
  /** Any octet above 127. */
  readonly eightBit: () => boolean;
  /** Any octet above 127 in the header section (RFC 6532). */
  readonly eightBitHeader: () => boolean;
  /** An address in the header has a local part that only UTF-8 can write. */
  readonly needsUtf8Header: () => boolean;
  /** With its parts encoded; null: its structure cannot be read. */
  readonly sevenBitForm: () => SevenBitForm | null;
}

export interface Transmission {
  readonly sender: string;
  /** Addresses as they go on the wire, in the order of the recipients given. */
  readonly addresses: readonly string[];
  readonly parameters: EsmtpParameters;
  /** The header leaves with its raw UTF-8 encoded. */
  readonly asciiHeader: boolean;
  /** The parts leave encoded. */
  readonly sevenBit: boolean;
  /** The content leaves by BDAT, counted, and not by DATA. */
  readonly isBinary: boolean;
}

type ContentEncoding = Pick<Transmission, 'sevenBit' | 'isBinary'> & { readonly isEightBit: boolean };

const NOT_ASCII = /[^\x00-\x7f]/;
const TOO_LARGE = ['refused', '5.3.4', 'the message exceeds the size limit of the next hop'] as const; // RFC 1870 §6.1
const NO_UTF8 = ['refused', '5.6.7', 'the next hop does not accept internationalised addresses'] as const; // RFC 6531 §3.5
const UNSENDABLE = /[\x00-\x1f\x7f<>]/; // Would break or change the command line.

/** The transmission, or the answer that all recipients get from us. */
export function transmissionFor(
  envelope: Envelope,
  recipients: readonly EnvelopeRecipient[],
  content: ContentFacts,
  offer: NextHopOffer,
): Transmission | DeliveryResult {
  const refusal = refusalOf(envelope, content, offer);
  if (refusal) return refusal;
  const encoding = chooseEncoding(envelope, content, offer);
  if ('outcome' in encoding) return encoding;
  const sender = onTheWire(envelope.sender ?? '', offer);
  const addresses = recipients.map((recipient) => onTheWire(recipient.address, offer));
  if (sender === null || addresses.includes(null)) {
    return localResult(...NO_UTF8);
  }
  if (UNSENDABLE.test(sender)) return localResult('refused', '5.1.7', 'sender address cannot be sent');
  const international = NOT_ASCII.test(sender) || addresses.some((address) => NOT_ASCII.test(address ?? ''));
  // RFC 6531 §3.4; with an internationalised address the session adds the parameter itself.
  const utf8Header = envelope.smtpUtf8 && offer.smtpUtf8 && !international && content.eightBitHeader();
  const mail = mailParameters(envelope, encoding, offer) + (utf8Header ? ' SMTPUTF8' : '');
  const perRecipient = recipients.map((recipient) => (offer.dsn ? recipientParameters(recipient) : ''));
  const asciiHeader = envelope.smtpUtf8 && !offer.smtpUtf8 && content.eightBitHeader();
  return {
    sender,
    addresses: addresses as string[],
    parameters: { mail, recipients: perRecipient },
    asciiHeader,
    sevenBit: encoding.sevenBit,
    isBinary: encoding.isBinary,
  };
}

/** The answer for a recipient whose address cannot be sent to this next hop; the others are not affected (RFC 6531 §3.2). */
export function rejectionOfAddress(address: string, offer: NextHopOffer): DeliveryResult | null {
  if (address === '' || UNSENDABLE.test(address))
    return localResult('refused', '5.1.3', 'recipient address cannot be sent');
  return onTheWire(address, offer) === null ? localResult(...NO_UTF8) : null;
}

function refusalOf(envelope: Envelope, content: ContentFacts, offer: NextHopOffer): DeliveryResult | null {
  if (offer.sizeBytesMax > 0 && content.sizeBytes > offer.sizeBytesMax) {
    return localResult(...TOO_LARGE);
  }
  if (envelope.smtpUtf8 && !offer.smtpUtf8 && content.needsUtf8Header()) {
    return localResult('refused', '5.6.7', 'the next hop does not accept internationalised header fields');
  }
  // RFC 8689 §4.2.1: without REQUIRETLS at the next hop the mail is not sent there. That the session is encrypted and
  // verified was seen to when it was opened (routes.ts).
  if (envelope.requireTls && !offer.requireTls) {
    return localResult('refused', '5.7.30', 'the next hop does not support REQUIRETLS');
  }
  return null;
}

function chooseEncoding(
  envelope: Envelope,
  content: ContentFacts,
  offer: NextHopOffer,
): ContentEncoding | DeliveryResult {
  const isBinary = envelope.body === 'BINARYMIME';
  if (isBinary && offer.binaryMime) return { isBinary, isEightBit: false, sevenBit: false };
  if (!isBinary) {
    const isEightBit = offer.eightBitMime && (envelope.body === '8BITMIME' || content.eightBit());
    if (isEightBit || !content.eightBit()) return { isBinary, isEightBit, sevenBit: false };
  }
  const findings = content.sevenBitForm()?.findings;
  const fits =
    findings &&
    (findings.highOctets === 0 || offer.eightBitMime) &&
    // DATA would change it (dot-stuffing.ts).
    !(isBinary && (findings.hasNul || findings.hasBareLineEnd || findings.hasLongLine));
  if (!fits) {
    const what = isBinary ? 'binary' : '8-bit';
    const text = `the next hop does not accept ${what} content, and signed or encrypted parts cannot be converted`;
    return localResult('refused', '5.6.3', text);
  }
  if (offer.sizeBytesMax > 0 && findings.sizeBytes > offer.sizeBytesMax) return localResult(...TOO_LARGE);
  return { isBinary: false, isEightBit: findings.highOctets > 0, sevenBit: true };
}

/** null: cannot be written for this next hop. Only the domain has an ASCII form (RFC 5890). */
function onTheWire(address: string, offer: NextHopOffer): string | null {
  if (!NOT_ASCII.test(address) || offer.smtpUtf8) return address;
  const at = address.lastIndexOf('@');
  const local = address.slice(0, at);
  const domain = domainToASCII(address.slice(at + 1));
  return NOT_ASCII.test(local) || domain === '' ? null : `${local}@${domain}`;
}

function mailParameters(envelope: Envelope, encoding: ContentEncoding, offer: NextHopOffer): string {
  let parameters = '';
  // RFC 6152 §2. A sender may have put 8-bit octets into a mail without saying so.
  if (encoding.isEightBit) parameters += ' BODY=8BITMIME';
  if (encoding.isBinary) parameters += ' BODY=BINARYMIME';
  if (envelope.requireTls) parameters += ' REQUIRETLS';
  if (offer.dsn) {
    // RFC 3461 §4.3, §4.4
    if (envelope.dsn.ret) parameters += ` RET=${envelope.dsn.ret}`;
    if (envelope.dsn.envid) parameters += ` ENVID=${xtext(envelope.dsn.envid)}`;
  }
  return parameters;
}

/** RFC 3461 §4.1, §4.2 */
function recipientParameters(recipient: EnvelopeRecipient): string {
  let parameters = '';
  if (recipient.notify && recipient.notify.length > 0) parameters += ` NOTIFY=${recipient.notify.join(',')}`;
  const at = recipient.orcpt?.indexOf(';') ?? -1;
  if (recipient.orcpt && at > 0 && !NOT_ASCII.test(recipient.orcpt)) {
    const type = recipient.orcpt.slice(0, at).replace(/[^A-Za-z0-9-]/g, '');
    parameters += ` ORCPT=${type};${xtext(recipient.orcpt.slice(at + 1))}`;
  }
  return parameters;
}

/** RFC 3461 §4: also what keeps CR and LF out of a command line. */
function xtext(text: string): string {
  let out = '';
  for (const octet of Buffer.from(text)) {
    const plain = octet >= 0x21 && octet <= 0x7e && octet !== 0x2b && octet !== 0x3d;
    out += plain ? String.fromCharCode(octet) : `+${octet.toString(16).toUpperCase().padStart(2, '0')}`;
  }
  return out;
}
