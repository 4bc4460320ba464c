/**
 * Decides whether a next hop can accept a message, and with which ESMTP parameters and encoding. Pure.
 *
 * Messages are sent byte for byte whenever possible, because signatures, DKIM and pass-through rules depend on it. For a
 * next hop without SMTPUTF8, 8BITMIME or BINARYMIME, raw UTF-8 in the header and 8-bit or binary parts are encoded.
 * Signed content is never changed; if the next hop cannot accept it, the message bounces (5.6.3).
 */
import { domainToASCII } from 'node:url';
import type { SevenBitForm } from '#domain/formats/mime/seven-bit-form.ts';
import type { Envelope, EnvelopeRecipient } from '#domain/formats/smtp/envelope.ts';
import { type DeliveryResult, localResult } from './delivery-result.ts';
import type { EsmtpParameters } from './session.ts';

export interface NextHopCapabilities {
  readonly dsn: boolean;
  readonly eightBitMime: boolean;
  /** Both BINARYMIME and CHUNKING, since one is useless without the other (RFC 3030 §3). */
  readonly binaryMime: boolean;
  readonly smtpUtf8: boolean;
  readonly requireTls: boolean;
  /** 0 if no limit is announced. */
  readonly sizeBytesMax: number;
}

/** Facts about the content, computed lazily because each costs a pass over the message. */
export interface ContentInfo {
  readonly sizeBytes: number;
  /** Whether any byte is above 127. */
  readonly hasEightBit: () => boolean;
  /** Whether any byte in the header is above 127 (RFC 6532). */
  readonly hasEightBitHeader: () => boolean;
  /** Whether an address in the header has a non-ASCII local part. */
  readonly needsUtf8Header: () => boolean;
  /** The message with its parts encoded; null if it cannot be parsed. */
  readonly toSevenBit: () => SevenBitForm | null;
}

export interface Transmission {
  readonly sender: string;
  /** The addresses as sent, in recipient order. */
  readonly addresses: readonly string[];
  readonly parameters: EsmtpParameters;
  /** Raw UTF-8 in the header is encoded. */
  readonly asciiHeader: boolean;
  /** The parts are encoded as 7-bit. */
  readonly sevenBit: boolean;
  /** The content is sent with BDAT instead of DATA. */
  readonly isBinary: boolean;
}

type ContentEncoding = Pick<Transmission, 'sevenBit' | 'isBinary'> & { readonly isEightBit: boolean };

/** Whether `planTransmission` may call `hasEightBit`, which reads the whole message. */
export const needsContentScan = ({ body }: Envelope, capabilities: NextHopCapabilities): boolean =>
  body !== 'BINARYMIME' && !(body === '8BITMIME' && capabilities.eightBitMime);

const NOT_ASCII = /[^\x00-\x7f]/;
const TOO_LARGE = ['refused', '5.3.4', 'the message exceeds the size limit of the next hop'] as const; // RFC 1870 §6.1
const NO_UTF8 = ['refused', '5.6.7', 'the next hop does not accept internationalised addresses'] as const; // RFC 6531 §3.5
const UNSENDABLE = /[\x00-\x1f\x7f<>]/; // Would break or change the command line.

/** Returns the transmission, or a local result for all recipients. */
export function planTransmission(
  envelope: Envelope,
  recipients: readonly EnvelopeRecipient[],
  content: ContentInfo,
  capabilities: NextHopCapabilities,
): Transmission | DeliveryResult {
  const rejection = checkNextHopSupport(envelope, content, capabilities);
  if (rejection) return rejection;
  const encoding = chooseEncoding(envelope, content, capabilities);
  if ('outcome' in encoding) return encoding;
  const sender = toWireAddress(envelope.sender ?? '', capabilities);
  const addresses = recipients.map((recipient) => toWireAddress(recipient.address, capabilities));
  if (sender === null || addresses.includes(null)) return localResult(...NO_UTF8);
  if (UNSENDABLE.test(sender)) return localResult('refused', '5.1.7', 'sender address cannot be sent');
  const international = NOT_ASCII.test(sender) || addresses.some((address) => NOT_ASCII.test(address ?? ''));
  // RFC 6531 §3.4. For an internationalised address, the session adds the parameter itself.
  const utf8Header =
    envelope.smtpUtf8 && capabilities.smtpUtf8 && !international && content.hasEightBitHeader();
  const mail = formatMailParameters(envelope, encoding, capabilities) + (utf8Header ? ' SMTPUTF8' : '');
  const perRecipient = recipients.map((recipient) =>
    capabilities.dsn ? formatRecipientParameters(recipient) : '',
  );
  const asciiHeader = envelope.smtpUtf8 && !capabilities.smtpUtf8 && content.hasEightBitHeader();
  return {
    sender,
    addresses: addresses as string[],
    parameters: { mail, recipients: perRecipient },
    asciiHeader,
    sevenBit: encoding.sevenBit,
    isBinary: encoding.isBinary,
  };
}

/** The result for an address that cannot be sent to this next hop. Other recipients are unaffected (RFC 6531 §3.2). */
export function checkSendableAddress(
  address: string,
  capabilities: NextHopCapabilities,
): DeliveryResult | null {
  if (address === '' || UNSENDABLE.test(address))
    return localResult('refused', '5.1.3', 'recipient address cannot be sent');
  return toWireAddress(address, capabilities) === null ? localResult(...NO_UTF8) : null;
}

function checkNextHopSupport(
  envelope: Envelope,
  content: ContentInfo,
  capabilities: NextHopCapabilities,
): DeliveryResult | null {
  if (capabilities.sizeBytesMax > 0 && content.sizeBytes > capabilities.sizeBytesMax)
    return localResult(...TOO_LARGE);
  if (envelope.smtpUtf8 && !capabilities.smtpUtf8 && content.needsUtf8Header()) {
    return localResult('refused', '5.6.7', 'the next hop does not accept internationalised header fields');
  }
  // The next hop must offer REQUIRETLS (RFC 8689 §4.2.1). The route has already ensured a verified TLS session.
  if (envelope.requireTls && !capabilities.requireTls) {
    return localResult('refused', '5.7.30', 'the next hop does not support REQUIRETLS');
  }
  return null;
}

function chooseEncoding(
  envelope: Envelope,
  content: ContentInfo,
  capabilities: NextHopCapabilities,
): ContentEncoding | DeliveryResult {
  const isBinary = envelope.body === 'BINARYMIME';
  if (isBinary && capabilities.binaryMime) return { isBinary, isEightBit: false, sevenBit: false };
  if (!isBinary) {
    const isEightBit = capabilities.eightBitMime && (envelope.body === '8BITMIME' || content.hasEightBit());
    if (isEightBit || !content.hasEightBit()) return { isBinary, isEightBit, sevenBit: false };
  }
  const findings = content.toSevenBit()?.findings;
  const isConvertible =
    findings &&
    (findings.highOctets === 0 || capabilities.eightBitMime) &&
    // DATA would change it (dot-stuffing.ts).
    !(isBinary && (findings.hasNul || findings.hasBareLineEnd || findings.hasLongLine));
  if (!isConvertible) {
    const contentKind = isBinary ? 'binary' : '8-bit';
    const text = `the next hop does not accept ${contentKind} content, and signed or encrypted parts cannot be converted`;
    return localResult('refused', '5.6.3', text);
  }
  if (capabilities.sizeBytesMax > 0 && findings.sizeBytes > capabilities.sizeBytesMax)
    return localResult(...TOO_LARGE);
  return { isBinary: false, isEightBit: findings.highOctets > 0, sevenBit: true };
}

/** Returns null if the address cannot be sent to this next hop. Only the domain has an ASCII form (RFC 5890). */
function toWireAddress(address: string, capabilities: NextHopCapabilities): string | null {
  if (!NOT_ASCII.test(address) || capabilities.smtpUtf8) return address;
  const at = address.lastIndexOf('@');
  const local = address.slice(0, at);
  const domain = domainToASCII(address.slice(at + 1));
  return NOT_ASCII.test(local) || domain === '' ? null : `${local}@${domain}`;
}

function formatMailParameters(
  envelope: Envelope,
  encoding: ContentEncoding,
  capabilities: NextHopCapabilities,
): string {
  let parameters = '';
  // RFC 6152 §2. A sender may have used 8-bit content without declaring it.
  if (encoding.isEightBit) parameters += ' BODY=8BITMIME';
  if (encoding.isBinary) parameters += ' BODY=BINARYMIME';
  if (envelope.requireTls) parameters += ' REQUIRETLS';
  if (capabilities.dsn) {
    // RFC 3461 §4.3, §4.4
    if (envelope.dsn.ret) parameters += ` RET=${envelope.dsn.ret}`;
    if (envelope.dsn.envid) parameters += ` ENVID=${encodeXtext(envelope.dsn.envid)}`;
  }
  return parameters;
}

/** RFC 3461 §4.1, §4.2 */
function formatRecipientParameters(recipient: EnvelopeRecipient): string {
  let parameters = '';
  if (recipient.notify && recipient.notify.length > 0) parameters += ` NOTIFY=${recipient.notify.join(',')}`;
  const at = recipient.orcpt?.indexOf(';') ?? -1;
  if (recipient.orcpt && at > 0 && !NOT_ASCII.test(recipient.orcpt)) {
    const type = recipient.orcpt.slice(0, at).replace(/[^A-Za-z0-9-]/g, '');
    parameters += ` ORCPT=${type};${encodeXtext(recipient.orcpt.slice(at + 1))}`;
  }
  return parameters;
}

/** RFC 3461 §4. This also keeps CR and LF out of the command line. */
function encodeXtext(text: string): string {
  let out = '';
  for (const octet of Buffer.from(text)) {
    const plain = octet >= 0x21 && octet <= 0x7e && octet !== 0x2b && octet !== 0x3d;
    out += plain ? String.fromCharCode(octet) : `+${octet.toString(16).toUpperCase().padStart(2, '0')}`;
  }
  return out;
}
